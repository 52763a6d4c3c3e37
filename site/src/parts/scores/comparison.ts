// Names and links for comparing two runs.
import type { Schemas } from '../../lib/api.ts';
import { run_word } from '../../lib/words.ts';

interface Run { job: string; run: number }

// The list of the questions that exactly one of two runs gets right.
export function changed_path(a: Run, b: Run, task: string, by_muster = false): string {
  const query = new URLSearchParams({ a: run_word(a.job, a.run), b: run_word(b.job, b.run), task, only: 'changed', ...(by_muster && { by: 'muster' }) });
  return `/compare?${query.toString()}`;
}

// The run's name, or else its model's.
export function run_label({ name, model }: Pick<Schemas['CompareSide'], 'name' | 'model'>): string {
  return name ?? model.label ?? model.name;
}
