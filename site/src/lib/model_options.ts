import type { Schemas } from './api.ts';

/** Appends a run's model options to `text`, so that its scores are not mistaken for the plain model's. */
export function with_options(text: string, { options }: Pick<Schemas['ModelRef'], 'options'>): string {
  return options === undefined ? text : `${text} with ${options}`;
}
