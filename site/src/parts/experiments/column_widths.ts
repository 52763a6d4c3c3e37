// How a grid's columns share the width of its card. Widths are in pixels.
import { score } from '../../lib/format.ts';
import type { Grid } from './score_grid.ts';

const kMinColumn = 80, kDigit = 9, kLetter = 9.1, kMaxLetters = 15, kRoomyColumn = 190, kMinTitle = 130, kMaxTitle = 320;

// Where a task's name may break: after an underscore, and before a capital.
export const words_of_task = (task: string) => task.split(/(?<=_)|(?<=[a-z])(?=[A-Z])/);

// A column is at least as wide as its longest word and figure. That of an accuracy has six characters.
export function least_widths({ columns, rows }: Grid): number[] {
  return columns.map((column, i) => {
    const lengths = column.measures_divergence ? [8] : rows.map(({ places }) => score(places[i]!.cell?.value ?? 0).length);
    const letters = Math.min(kMaxLetters, Math.max(...words_of_task(column.task).map((word) => word.replace('_', '').length)));
    return Math.max(kLetter * letters, kMinColumn + kDigit * (Math.max(6, ...lengths) - 6));
  });
}

// The first column of each page.
export function page_starts(least: number[], width: number): number[] {
  const room = width - Math.max(kMinTitle, 0.13 * width), starts: number[] = [];
  let used = Infinity;
  least.forEach((needed, i) => {
    if (used + needed > room) {
      starts.push(i);
      used = 0;
    }
    used += needed;
  });
  return starts;
}

// The title takes most of what is left, up to a limit. `is_roomy`: each column can also hold a plot.
export function shared_widths(least: number[], width: number): { columns: number[]; is_roomy: boolean } {
  const left = Math.max(0, width - least.reduce((sum, one) => sum + one, 0));
  const title = Math.min(kMaxTitle, left, Math.max(0.18 * width, 0.75 * left));
  const columns = least.map((one) => one + (left - title) / least.length);
  return { columns, is_roomy: columns.every((one) => one >= kRoomyColumn) };
}
