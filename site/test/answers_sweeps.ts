// The stand-in's sweeps: model 1 at the revisions of a training run, and the folders beside model 13.
import * as fx from './fixtures.ts';
import { type Reply, ok } from './answers.ts';

type Series = fx.Schemas['SweepSeries'];

function series(id: number, steps: number[], checkpoints: string, more: Partial<Series> = {}): Series {
  const draw = fx.random(id), n = more.n ?? 100, is_perplexity = more.higher_is_better === false;
  const points = steps.map((step, i) => {
    const progress = i / (steps.length - 1), share = Math.round((0.24 + 0.3 * progress ** 2 + 0.04 * draw()) * n) / n;
    const { job, run } = fx.kJobs[step === 3000 ? 8 : 5]!;
    const score = is_perplexity ? { value: 3e5 ** (1 - progress) * 40 ** progress, stderr: null, interval: null } : { value: share, stderr: Math.sqrt((share * (1 - share)) / (n - 1)), interval: fx.interval(share, n) };
    return { step, name: checkpoints.replace('*', String(step)), job, run, votes: i === 1 ? 1 : 2, votes_wanted: 2, ...score };
  });
  return { id: fx.hex(id, 16), checkpoints, unit: 'step', dtype: 'float32', options: '', note: '', task: 'tinyMMLU', metric: 'acc', filter: 'none', shots: 0, n, documents: 100, higher_is_better: true, chance: 0.25, points, ...more };
}
const every = (distance: number, length: number) => Array.from({ length }, (_, i) => distance * (i + 1));

export function model_sweeps({ organisation, name }: Record<string, string>, query: URLSearchParams): Reply {
  if (organisation === 'dir') return ok({ items: [series(5, every(500, 150), 'checkpoint-*')] });
  if (`${organisation}/${name}` !== fx.model(1).name || fx.kIsShowcase) return ok({ items: [] });
  const limited = series(2, every(1000, 4), 'step*', { n: 25 }), doubling = [0, 1, 4, 16, 64, 256, 1000, 4000, 16_000, 64_000, 143_000];
  const perplexity = series(3, doubling, 'step*', { task: 'wikitext', metric: 'word_perplexity', higher_is_better: false, chance: null, n: 62, documents: 62 });
  return ok({ items: query.has('job') ? [limited] : [series(1, every(10_000, 14), 'step*'), limited, perplexity] });
}
