// The scores of a run in a list, whoever computed them.
import type { Schemas } from '../../lib/api.ts';
import { count } from '../../lib/format.ts';
import { score_text } from '../../lib/score_unit.ts';
import { is_of_scorer, metric } from '../../lib/words.ts';

type Job = Pick<Schemas['Job'], 'scores' | 'upload_scores' | 'reported_metrics' | 'private'>;

export interface ListedScore {
  task: string;
  metric: string;  // With its filter, and an arrow if lower is better.
  text: string;
  by_lm_eval: { metric: string; text: string } | null;  // Null unless muster's own score leads in its place.
  label: string;  // Why it has no rank, in a few words. Empty if it can have one.
  notes: string[];
  settings: string;
}

function label_of(job: Job, score: Schemas['Score'], is_local: boolean): string {
  const labels = [
    score.reported ? 'reported' : score.uploaded && !is_local ? 'uploaded' : '',
    job.private ? 'private' : '',
    score.n < score.documents ? `${count(score.n)}${score.subset ? ' random' : ''} of ${count(score.documents)} items` : '',
  ].filter((label) => label !== '');
  if (is_local) return labels.join(', ');
  return labels.length === 0 && score.not_ranked === undefined ? '' : [...labels, 'not ranked'].join(', ');
}

const named = (of: { metric: string; filter: string }, higher_is_better: boolean | null) => metric(of.metric, of.filter) + (higher_is_better === false ? ' ↓' : '');

function leading_first(score: Schemas['Score']): Pick<ListedScore, 'metric' | 'text' | 'by_lm_eval'> {
  const main = { metric: named(score, score.higher_is_better), text: score_text(score, score.value) };
  const own = score.muster_chrf ?? score.muster_acc;
  if (!own || is_of_scorer(score)) return { ...main, by_lm_eval: null };
  return { metric: named(own, true), text: score_text(own, own.value), by_lm_eval: main };
}

// `is_local`: the labels are for a user's own runs, to whom ranks matter little.
export function listed_scores(job: Job, is_local = false): ListedScore[] {
  const scored = [...job.scores, ...(job.upload_scores ?? [])].map((score): ListedScore => ({
    task: score.task, ...leading_first(score), label: label_of(job, score, is_local), notes: score.notes ?? [],
    settings: [score.shots > 0 ? `${String(score.shots)}-shot` : '', score.settings?.label ?? ''].filter((part) => part !== '').join(', '),
  }));
  const reported = (job.reported_metrics ?? []).map((one): ListedScore => ({
    task: one.task, metric: named(one, one.higher_is_better), text: score_text(one, one.value), by_lm_eval: null, label: is_local ? 'reported' : 'reported, not ranked', notes: [], settings: '',
  }));
  return [...scored, ...reported];
}
