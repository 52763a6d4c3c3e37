// Why finished runs have no rank on the pool's leaderboard.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';

type Job = Pick<Schemas['Job'], 'uploaded' | 'private' | 'scores' | 'tasks'>;

const kMaxTasks = 4;

function why_unranked(job: Job): string {
  if (job.uploaded) return 'Own questions and uploaded tasks are not ranked here.';
  if (job.private) return 'Private runs are not ranked.';
  const stated = job.scores.find((score) => score.not_ranked !== undefined)?.not_ranked;
  if (stated !== undefined) return stated;
  if (job.scores.some((score) => score.n < score.documents)) return 'A rank needs all of a task’s items.';
  return job.scores.some((score) => score.interval) ? '' : 'A rank needs a confidence interval, which this metric lacks.';
}

// One entry for each reason, such as "10 runs of mc, questions". The most runs come first.
export function unranked_runs(jobs: Job[]): { runs: string; why: string }[] {
  const by_reason = new Map<string, Job[]>();
  for (const job of jobs) {
    const why = why_unranked(job);
    if (why !== '') by_reason.set(why, [...(by_reason.get(why) ?? []), job]);
  }
  return [...by_reason].sort(([, a], [, b]) => b.length - a.length).map(([why, all]) => {
    const tasks = [...new Set(all.flatMap((job) => (job.scores.length > 0 ? job.scores.map(({ task }) => task) : job.tasks)))];
    const more = tasks.length > kMaxTasks ? ` and ${String(tasks.length - kMaxTasks)} more` : '';
    return { runs: `${counted(all.length, 'run')} of ${tasks.slice(0, kMaxTasks).join(', ')}${more}`, why };
  });
}
