// Which verdict a page shows. Its address names it with `by`, and the API with `verdict`.
import type { Schemas } from '../../lib/api.ts';
import { is_of_scorer, is_overlap } from '../../lib/words.ts';

export const kByLmEval = 'main';

// The API's name for the verdict that an address asks for.
export function verdict_of(query: URLSearchParams): string {
  const by = query.get('by') ?? '';
  return by === kByLmEval ? 'lm_eval' : by === '' || by === 'muster' ? 'leading' : by;
}

// The one of a task's scores that goes with the verdict.
export function score_by<Score extends Pick<Schemas['Score'], 'metric' | 'main'>>(scores: Score[], verdict: string): Score | undefined {
  const of_lm_eval = scores.find((score) => score.main && !is_of_scorer(score));
  return verdict === 'lm_eval' ? of_lm_eval : (scores.find(is_overlap) ?? scores.find(is_of_scorer) ?? of_lm_eval);
}

// Whether muster_chrf leads among a task's or an item's metrics. Its texts are then neither right nor wrong.
export function is_by_overlap(metrics: { metric: string }[], verdict: string): boolean {
  return verdict !== 'lm_eval' && metrics.some(is_overlap);
}

// `path` with those of the named parameters that `query` has.
export function carrying(path: string, query: URLSearchParams, names: string[]): string {
  const kept = new URLSearchParams([...query].filter(([name]) => names.includes(name))).toString();
  return kept === '' ? path : `${path}${path.includes('?') ? '&' : '?'}${kept}`;
}
