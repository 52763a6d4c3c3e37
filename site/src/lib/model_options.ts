import type { Schemas } from './api.ts';

/** A run's model, named so that the checkpoints of a sweep differ: "org/model@step1000" or "./run-a/checkpoint-500". */
export function checkpoint_label({ name, label, revision }: Pick<Schemas['ModelRef'], 'name' | 'label' | 'revision'>): string {
  const is_named = revision !== undefined && revision !== 'main' && !/^[0-9a-f]{40}$/.test(revision);
  return (label ?? name) + (is_named ? `@${revision}` : '');
}

/** Appends a run's model options to `text`, so that its scores are not mistaken for the plain model's. */
export function with_options(text: string, { options }: Pick<Schemas['ModelRef'], 'options'>): string {
  return options === undefined ? text : `${text} with ${options}`;
}
