// What a running job is doing, in a few words each.
import type { Schemas } from '../../lib/api.ts';
import { count, rate } from '../../lib/format.ts';
import { about } from '../../lib/time.ts';
import { progress } from '../../lib/words.ts';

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

type Running = Pick<Schemas['Job'], 'settled' | 'total' | 'seconds_left' | 'activity'>;

export function progress_words({ settled, total, activity }: Running): string {
  const answered = activity?.answered ?? 0;
  return answered > settled ? `${progress(answered, total)} answered, ${count(settled)} checked` : progress(settled, total);
}

export function time_words({ seconds_left, activity }: Running): string {
  const first = activity?.seconds_to_first_score ?? null;
  return [first === null ? '' : `first score in ${about(first).replace(/ left$/, '')}`, seconds_left === null ? '' : about(seconds_left)].filter((words) => words !== '').join(', ');
}
