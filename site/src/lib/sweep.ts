// The geometry and the texts of a plot of scores over training steps.
import type { Schemas } from './api.ts';
import { count } from './format.ts';
import { type Axis, axis_of, place, tick_text, ticks } from './scale.ts';
import { type Unit, unit_of } from './score_unit.ts';
import { is_of_scorer, is_overlap, metric_and_shots, part_scored } from './words.ts';

export type Series = Schemas['SweepSeries'];
// What a plot needs of it.
export type PlottedSeries = Pick<Series, 'task' | 'metric' | 'filter' | 'settings_label' | 'unit' | 'higher_is_better' | 'chance'> & { points: Pick<Series['points'][number], 'step' | 'name' | 'value' | 'interval' | 'notes'>[] };

// One of several trainings in a plot.
export interface Curve { name: string; points: PlottedSeries['points'] }
export const kMaxCurves = 6;  // SweepPlot has as many styles of line.

// `at` runs from 0 to 1 along the axis.
export interface Scale { is_log: boolean; at: (value: number) => number; ticks: { value: number; text: string }[] }

function compact(value: number): string {
  const [size, suffix] = ([[1e9, 'B'], [1e6, 'M'], [1e3, 'k']] as const).find(([least]) => value >= least) ?? [1, ''];
  return value >= 1e12 ? value.toExponential(0).replace('+', '') : `${Number((value / size).toPrecision(6))}${suffix}`;
}

// A logarithmic axis, with ticks at powers of ten. With `offset` 1 it has a place for 0.
function log_scale(values: number[], most_ticks: number, offset: number): Scale {
  const log = (value: number) => Math.log10(Math.max(value + offset, Number.MIN_VALUE));
  const axis = axis_of(values.map(log)), first = Math.max(Math.ceil(axis.low), offset > 0 ? 0 : -Infinity);
  const decades = Math.floor(axis.high) - first + 1, every = Math.ceil(decades / most_ticks);
  const powers = Array.from({ length: Math.ceil(decades / every) }, (_, i) => 10 ** (first + i * every));
  return { is_log: true, at: (value) => place(axis, log(value)), ticks: powers.map((value) => ({ value, text: compact(value) })) };
}

function linear_scale(axis: Axis, values: number[], text: (value: number) => string): Scale {
  return { is_log: false, at: (value) => place(axis, value), ticks: values.map((value) => ({ value, text: text(value) })) };
}

// Logarithmic if most steps lie in the first tenth of a wide range, as with steps 1, 2, 4, 8 and so on.
export function step_scale(steps: number[], most_ticks: number): Scale {
  const last = Math.max(...steps), early = steps.filter((step) => step < last / 10).length;
  if (steps.length > 3 && early > steps.length / 2 && last >= 100 * (Math.min(...steps) + 1)) return log_scale(steps, most_ticks, 1);
  const axis = axis_of(steps);
  return linear_scale(axis, ticks(axis, most_ticks).filter((value) => Number.isInteger(value) && value >= 0), compact);
}

export function series_unit(series: PlottedSeries): Unit {
  return unit_of(series, ...series.points.map((point) => point.value));
}

// Logarithmic for a perplexity that falls by more than a factor of 100.
export function score_scale(series: PlottedSeries): Scale {
  const { points, chance, higher_is_better } = series, { factor, is_share } = series_unit(series);
  const values = points.flatMap((point) => point.value ?? []);
  const ends = points.flatMap(({ interval }) => (interval ? [interval.low, interval.high] : []));
  const least = Math.min(...values);
  if (!higher_is_better && values.length > 0 && least > 0 && Math.max(...values) > 100 * least) return log_scale([...values, ...ends.filter((end) => end > 0)], 5, 0);
  const axis = axis_of([...values, ...ends, ...(chance === null ? [] : [chance])]), marks = ticks(axis, 6);
  return linear_scale(axis, marks, (value) => tick_text(factor * value, marks.map((mark) => factor * mark)) + (is_share ? '%' : ''));
}

// The series to show unless one is chosen. It is that of muster_acc if the first task has one, because
// the main metric may count every sentence as wrong. The same rule is in src/cli/output/plot_link.cc.
export function default_series(all: Series[]): Series | undefined {
  const of_first = all.filter((one) => one.task === all[0]?.task);
  return of_first.find(is_overlap) ?? of_first.find(is_of_scorer) ?? all[0];
}

export function items_text(series: Series): string {
  return series.n < series.documents ? `${part_scored(series)} items` : `all ${count(series.n)} items`;
}

// A name for each series: its task, and whatever tells it from other series of that task.
export function series_names(all: Series[]): string[] {
  const facts = [metric_and_shots, items_text, (one: Series) => one.checkpoints, (one: Series) => one.dtype, (one: Series) => one.options, (one: Series) => one.settings_label ?? ''];
  const names = all.map((series) => {
    const namesakes = all.filter((other) => other.task === series.task);
    const telling = facts.filter((fact) => namesakes.some((other) => fact(other) !== fact(series)));
    return [series.task, ...telling.map((fact) => fact(series))].filter((text) => text !== '').join(', ');
  });
  return names.map((name, i) => {
    const earlier = names.slice(0, i).filter((other) => other === name).length;
    return earlier === 0 ? name : `${name} (${earlier + 1})`;
  });
}

// The path parameters of a model's routes in the API.
export function model_parameters({ name, commit, is_directory }: Schemas['ModelRef']): { organisation: string; name: string } {
  if (is_directory) return { organisation: 'dir', name: commit };
  const slash = name.indexOf('/');
  return { organisation: slash < 0 ? '-' : name.slice(0, slash), name: name.slice(slash + 1) };
}
