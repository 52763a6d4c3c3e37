// Lays out a summary as the lines of one plot.
import type { Schemas } from '../../lib/api.ts';
import { type Axis, axis_of } from '../../lib/scale.ts';

type Summary = Schemas['Summary'];
export type Row = Schemas['SummaryRow'];

// `plot` is in points for a share. It is null for a score on another scale than the plot's.
export interface Line { row: Row; model: number; cell: Schemas['SummaryCell']; plot: { value: number; interval: Axis | null } | null }

// With more models, the plot shows one task at a time.
export const kMaxModelsPerTask = 4;

export function summary_rows({ tasks, mean }: Summary): Row[] {
  return mean ? [...tasks, mean] : tasks;
}

// A line for each row and each model after the first. A single model has lines of its own.
export function summary_lines(rows: Row[]): Line[] {
  return rows.flatMap((row) => row.cells.map((cell, model): Line => {
    const { difference = null, interval } = cell.change ?? {}, unit = row.is_share ? 100 : 1;
    if (difference === null || (!row.is_share && rows.length > 1)) return { row, model, cell, plot: null };
    const bounds = interval?.low != null && interval.high !== null ? { low: unit * interval.low, high: unit * interval.high } : null;
    return { row, model, cell, plot: { value: unit * difference, interval: bounds } };
  }).slice(row.cells.length > 1 ? 1 : 0));
}

export function summary_axis(lines: Line[]): Axis {
  return axis_of([0, ...lines.flatMap(({ plot }) => [plot?.value ?? 0, plot?.interval?.low ?? 0, plot?.interval?.high ?? 0])]);
}
