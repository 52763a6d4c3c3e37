// Names and links for comparing two runs.
import type { Schemas } from '../../lib/api.ts';
import { checkpoint_label, with_options } from '../../lib/model_options.ts';
import { is_of_scorer, run_word } from '../../lib/words.ts';
import { kByLmEval } from './verdict.ts';

interface Run { job: string; run: number }

// In the address of a comparison, it puts the answers before the table of the summary.
export const kAnswersFirst = { view: 'answers' };

// The list of the questions that exactly one of two runs gets right. `by` is null for the leading verdict.
export function changed_path(a: Run, b: Run, task: string, by: string | null = null): string {
  const query = new URLSearchParams({ a: run_word(a.job, a.run), b: run_word(b.job, b.run), task, only: 'changed', ...kAnswersFirst, ...(by !== null && { by }) });
  return `/compare?${query.toString()}`;
}

// The value of `by` that compares two runs by this score's metric.
export function by_metric_of(score: { metric: string }): string | null {
  return is_of_scorer(score) ? null : kByLmEval;
}

// The run's name, or else its model's.
export function run_label({ name, model }: Pick<Schemas['CompareSide'], 'name' | 'model'>): string {
  return name ?? with_options(checkpoint_label(model), model);
}

// Short names that differ, for a page without a summary.
export function pair_names(a: Schemas['CompareSide'], b: Schemas['CompareSide']): [string, string] {
  const brief = ({ name, model }: Schemas['CompareSide']) => name ?? with_options(checkpoint_label(model).split('/').at(-1)!, model);
  const naming = [brief, run_label].find((name_of) => name_of(a) !== name_of(b));
  return naming ? [naming(a), naming(b)] : [`${brief(a)} (baseline)`, brief(b)];
}
