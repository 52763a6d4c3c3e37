// How an experiment is named in a heading or a list.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';

type Experiment = Schemas['Experiment'];

// "a", "a and b" or "a and 3 more"
export function models_of({ models, model_count }: Experiment): string {
  return model_count <= 2 ? models.join(' and ') : `${models[0]} and ${model_count - 1} more`;
}

export function experiment_title(experiment: Experiment): string {
  return experiment.name === '' ? models_of(experiment) : experiment.name;
}

// What the title does not say.
export function experiment_facts(experiment: Experiment): string[] {
  const { name, variant_count, varied } = experiment;
  return [...(name === '' ? [] : [models_of(experiment)]), ...(variant_count > 1 ? [`${counted(variant_count, 'variant')} of ${varied.join(' and ') || 'the settings'}`] : [])];
}

// Empty if it has all its runs.
export function lost_runs({ removed_count, unsubmitted_count }: Experiment): string {
  return [...(removed_count > 0 ? [`${counted(removed_count, 'run')} removed`] : []), ...(unsubmitted_count > 0 ? [`${counted(unsubmitted_count, 'run')} not submitted`] : [])].join(', ');
}
