// An item's mark: one character, '0' + bits (docs/openapi.json, Marks).
export const kRight = 1, kDisagreed = 2, kBelow = 4, kTie = 8, kTrusted = 16, kSettled = 32;
const kFailed = kBelow;  // Without any other bit.
const kZero = 48;

export function bits_of(marks: string, index: number): number {
  return Math.max(0, marks.charCodeAt(index) - kZero);
}

export type Look = 'open' | 'right' | 'wrong' | 'settled' | 'disagreed' | 'failed';

// How a cell of the map looks. A dispute goes before right and wrong: it is what one looks for.
// `is_judged`: the task has correct answers.
export function look_of(bits: number, is_judged = true): Look {
  if ((bits & kSettled) === 0) return bits === kFailed ? 'failed' : 'open';
  if (bits & kDisagreed) return 'disagreed';
  if (!is_judged) return 'settled';
  return bits & kRight ? 'right' : 'wrong';
}

// Of a settled item.
export function look_by(right: boolean | null): Look {
  return right === null ? 'settled' : right ? 'right' : 'wrong';
}

// The first item after `number` that is settled and not right. Null if there is none.
export function next_wrong(marks: string, number: number): number | null {
  for (let i = number + 1; i < marks.length; ++i) {
    if ((bits_of(marks, i) & (kSettled | kRight)) === kSettled) return i;
  }
  return null;
}

export interface MarkCounts { open: number; failed: number; right: number; wrong: number; disagreed: number; below: number; ties: number }

// Right and wrong are counted whether or not a vote disagreed, as the list's filters are.
export function tally(marks: string): MarkCounts {
  const counts = { open: 0, failed: 0, right: 0, wrong: 0, disagreed: 0, below: 0, ties: 0 };
  for (let i = 0; i < marks.length; ++i) {
    const bits = bits_of(marks, i);
    if ((bits & kSettled) === 0) {
      ++counts[bits === kFailed ? 'failed' : 'open'];
      continue;
    }
    ++counts[bits & kRight ? 'right' : 'wrong'];
    if (bits & kDisagreed) ++counts.disagreed;
    if (bits & kBelow) ++counts.below;
    if (bits & kTie) ++counts.ties;
  }
  return counts;
}

// Takes in one event: some items' marks as they are now.
export function with_changes(marks: string, numbers: number[], changed: string): string {
  const all = Array.from(marks);
  numbers.forEach((number, i) => {
    if (number < all.length) all[number] = changed[i] ?? '0';
  });
  return all.join('');
}
