// How an experiment and the states of its runs are named.
import type { Schemas } from '../../lib/api.ts';
import { count, counted, short } from '../../lib/format.ts';
import { kJobWords } from '../../lib/words.ts';

type Experiment = Schemas['Experiment'];
type Run = Schemas['ExperimentRun'];

// The commands accept it too.
export function experiment_title({ id, name, title }: Experiment): string {
  return title ?? (name || short(id));
}

// Its models, as "a", "a and b" or "a and 3 more", and its variants.
export function experiment_facts({ models, model_count, variant_count, varied }: Experiment): string[] {
  const named = model_count <= 2 ? models.join(' and ') : `${models[0]} and ${model_count - 1} more`;
  return [named, ...(variant_count > 1 ? [`${counted(variant_count, 'variant')} of ${varied.join(' and ') || 'the settings'}`] : [])];
}

const is_running = (run: Run) => run.state === 'running' || run.unfinished === 'running';
export const is_in_progress = (run: Run) => is_running(run) || run.state === 'waiting';
export const shape_of = (run: Run) => (is_running(run) ? 'running' : run.state === 'unsubmitted' ? 'away' : run.state);

export function state_words(run: Run): string {
  const { state, settled = 0, total } = run;
  if (state === 'removed' || state === 'unsubmitted') return state === 'removed' ? 'removed' : 'not submitted';
  if (is_running(run)) return total ? `running, ${count(settled)} of ${count(total)} items` : 'running';
  return run.unfinished ?? kJobWords[state];
}
