// What a running job is doing, in a few words each.
import type { Schemas } from '../../lib/api.ts';
import { count, rate } from '../../lib/format.ts';

const kPhaseWords: Record<Schemas['JobActivity']['phase'], string> = {
  building: 'building the requests',
  loading: 'loading the model',
  computing: '',
  scoring: 'computing the scores',
};

export function activity_words(activity: Schemas['JobActivity'] | undefined): string[] {
  if (!activity) return [];
  const { phase, tokens_per_s, running_texts, max_texts } = activity;
  const fullness = Math.round((100 * running_texts) / max_texts);
  return [
    kPhaseWords[phase],
    tokens_per_s > 0 ? `${rate(tokens_per_s)} tokens/s` : '',
    running_texts > 0 ? `batches ${fullness}% full (${count(running_texts)} of ${count(max_texts)} texts)` : '',
  ].filter((words) => words !== '');
}
