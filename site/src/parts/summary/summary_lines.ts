// Lays out a summary as the lines of one plot.
import type { Schemas } from '../../lib/api.ts';
import { type Axis, axis_of } from '../../lib/scale.ts';
import { kOwnUnit, kPercent } from '../../lib/score_unit.ts';

type Summary = Schemas['Summary'];
type Cell = Schemas['SummaryCell'];
export type Row = Schemas['SummaryRow'];
export type Grouping = NonNullable<Row['group_by']>[number];

// `cells` are those of the task, or of one of its groups. `plot` is in points for a share, and null for a score on another scale than the plot's.
export interface Line { row: Row; grouping?: Grouping; group?: Grouping['values'][number]; cells: Cell[]; model: number; cell: Cell; plot: { value: number; interval: Axis | null } | null }
// The lines of a task, or those of the groups by one column.
export interface Block { row: Row; grouping?: Grouping; lines: Line[]; is_cut: boolean }

// With more models, the plot shows one task at a time.
export const kMaxModelsPerTask = 4;

export function summary_rows({ tasks, mean }: Summary): Row[] {
  return mean ? [...tasks, mean] : tasks;
}

// A line for each model after the first. A single model has a line of its own.
function lines_of(row: Row, has_plot: boolean, group?: Line['group']): Line[] {
  const { cells } = group ?? row, { factor } = row.is_share ? kPercent : kOwnUnit;
  return cells.map((cell, model): Line => {
    const { difference = null, interval } = cell.change ?? {};
    const bounds = interval?.low != null && interval.high !== null ? { low: factor * interval.low, high: factor * interval.high } : null;
    return { row, ...(group && { group }), cells, model, cell, plot: has_plot && difference !== null ? { value: factor * difference, interval: bounds } : null };
  }).slice(cells.length > 1 ? 1 : 0);
}

// `is_expanded` says whether all of a task's groups by a column are wanted.
export function summary_blocks(rows: Row[], is_expanded: (task: string, column: string) => boolean): Block[] {
  return rows.flatMap((row) => {
    const has_plot = row.is_share || rows.length === 1;
    return [{ row, lines: lines_of(row, has_plot), is_cut: false }, ...(row.group_by ?? []).map((grouping) => {
      const values = grouping.values.slice(0, is_expanded(row.task, grouping.column) ? undefined : grouping.shown);
      return { row, grouping, lines: values.flatMap((group) => lines_of(row, has_plot, group).map((line) => ({ ...line, grouping }))), is_cut: values.length < grouping.values.length };
    })];
  });
}

export function summary_axis(lines: Line[]): Axis {
  return axis_of([0, ...lines.flatMap(({ plot }) => [plot?.value ?? 0, plot?.interval?.low ?? 0, plot?.interval?.high ?? 0])]);
}
