// An item's mark: one character, '0' + bits (docs/openapi.json, Marks).
export const kRight = 1, kDisagreed = 2, kBelow = 4, kTie = 8, kTrusted = 16, kSettled = 32;
const kFailed = kBelow;  // Without any other bit.
const kNotGraded = 64;  // Only with_not_graded() sets it.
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
  if (!is_judged || bits & kNotGraded) return 'settled';
  return bits & kRight ? 'right' : 'wrong';
}

// Of a settled item.
export function look_by(right: boolean | null): Look {
  return right === null ? 'settled' : right ? 'right' : 'wrong';
}

// Flags the items on which a judge gave no verdict. They count as neither right nor wrong.
export function with_not_graded(marks: string, numbers: number[] = []): string {
  return numbers.length === 0 ? marks : with_changes(marks, numbers, numbers.map((number) => String.fromCharCode(marks.charCodeAt(number) + kNotGraded)).join(''));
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
    if (!(bits & kNotGraded)) ++counts[bits & kRight ? 'right' : 'wrong'];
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
