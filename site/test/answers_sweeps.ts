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

// Six checkpoints on three tasks and a KL divergence. The last one lacks its perplexity, and has fewer items of the first task.
export function checkpoint_scores(scenario: fx.Scenario): fx.Schemas['CheckpointTable'] {
  const steps = every(500, scenario.jobs === 'none' ? 0 : 6);
  const all = steps.length === 0 ? [] : [
    series(1, steps, 'checkpoint-*'),
    series(2, steps, 'checkpoint-*', { task: 'own_questions', metric: 'muster_acc', filter: 'contains', n: 25, documents: 25, chance: null }),
    series(3, steps.slice(0, -1), 'checkpoint-*', { task: 'wikitext', metric: 'word_perplexity', higher_is_better: false, chance: null, n: 62, documents: 62 }),
  ];
  const columns = all.map(({ id, task, metric, filter, shots, n, higher_is_better }) => ({ id, task, metric, filter, shots, n, higher_is_better, settings_label: '', settings: [], measures_divergence: false }));
  if (all.length > 0) columns.push({ ...columns[2]!, id: 'kl', task: 'kl_divergence', measures_divergence: true }, { ...columns[0]!, id: 'limited', n: 10 });
  const baseline = { job: fx.hex(500, 16), run: 1, label: './runA/checkpoint-500' };
  const rows = steps.map((step, i) => {
    const run = { job: fx.hex(step, 16), run: 1, notes: [] }, is_last = i === steps.length - 1;
    const cells = all.flatMap(({ points }, column) => points.slice(i, i + 1).map(({ value, interval }) => ({ ...run, column: is_last && column === 0 ? 4 : column, value, interval })));
    return { model: { ...fx.model(13), name: `checkpoint-${step}`, label: `./runA/checkpoint-${step}` }, cells: [...cells, { ...run, column: 3, value: 1.0883, interval: null, ...(!is_last && { baseline }) }] };
  });
  const others = all.length === 0 ? [] : ['lr4', ''].map((name, i) => {
    const other = series(7 + i, every(400, 5 + i), 'checkpoint-*');
    return { name, source: `./run${'BC'[i]}/`, plot: all[0]!.id, series: { ...other, points: other.points.map((point) => ({ ...point, job: fx.hex(point.step + i, 16) })) } };
  });
  const trainings = [...all.map((one) => ({ name: 'lr3', source: './runA/', plot: one.id, series: one })), ...others];
  return { columns, rows, series: all, trainings, has_muster_acc: all.length > 0, is_complete: true };
}

type Column = fx.Schemas['RankedColumn'];
type Cell = Column['cells'][number];

function column(title: string, role: Column['role'], format: Column['format'], cells: Partial<Cell>[], help = ''): Column[] {
  const whole = cells.map((cell) => ({ value: cell.value ?? null, interval: cell.interval ?? null, is_lower_bound: cell.is_lower_bound ?? false }));
  return whole.some(({ value }) => value !== null) ? [{ key: title.toLowerCase(), title, help, role, format, cells: whole }] : [];
}

// The runs are those of checkpoint_scores(). On its own questions they stand for quantized files with a varied prompt.
export function ranking(query: URLSearchParams): Reply {
  const words = query.get('runs')!.split(','), first = query.get('baseline') ?? words[0]!, task = query.get('task')!;
  const runs = [first, ...words.filter((word) => word !== first)].map((word) => {
    const name = `checkpoint-${500 * (words.indexOf(word) + 1)}`;
    return { job: word.split('.')[0]!, run: 1, model: { ...fx.model(13), name, label: `./runA/${name}` } };
  });
  const is_own = task === 'own_questions', n = is_own ? 25 : 100;
  const rows = runs.map((_, index): fx.Schemas['RankedRow'] => {
    const gain = 0.04 * index, value = 0.28 + gain, { low, high } = fx.interval(value, n), paired = <T>(figure: T) => (index === 0 ? null : figure);
    return {
      index, value, n, interval: { low, high }, is_baseline: index === 0,
      variant: is_own ? `system_instruction="Answer in ${index + 1} words, and do not explain."` : '', bytes: is_own ? 270e6 / (index + 1) : null,
      difference: paired(gain), difference_interval: paired({ low: gain - 0.21, high: gain + 0.21 }), flipped: paired(gain + 0.08), changed: is_own ? paired(0.4 + gain) : null,
    };
  });
  if (task === 'kl_divergence') {
    const measured = rows.map((row, index): fx.Schemas['RankedRow'] => {
      const value = 0.001 * 5 ** index, is_lower_bound = index === rows.length - 1;
      const divergence = { model: `./q/model-Q${9 - index}_0.gguf`, value, interval: is_lower_bound ? null : { low: 0.9 * value, high: 1.1 * value }, is_lower_bound, same_top_token: 1 - 0.1 * index, tokens: 7400 };
      return { ...row, bytes: 270e6 / (index + 1), flipped: null, divergence: index === 0 ? null : divergence };
    });
    const columns = [
      ...column('KL', 'distance', 'nats', measured.map((row) => row.divergence ?? {})),
      ...column('Same top token', 'level', 'share', measured.map((row) => ({ value: row.divergence?.same_top_token ?? null }))),
    ];
    const described = { measure: 'nats per token (lower is closer)', extent: '8 texts with 7400 tokens', columns };
    return ok({ runs, tasks: [{ task, metric: 'bits_per_byte', higher_is_better: false, rows: measured, notes: [], ...described }], warnings: [], run_notes: [] });
  }
  const notes = [`Each difference's interval includes 0, so these ${n} items cannot tell any run's score from the baseline's.`];
  const columns = [
    ...column('Score', 'level', 'score', rows),
    ...column('Difference', 'distance', 'signed', rows.map((row) => ({ value: row.difference, interval: row.difference_interval })), 'One whose interval includes 0 may be chance.'),
    ...column('Flipped', 'detail', 'share', rows.map((row) => ({ value: row.flipped })), 'Flipped: the share of answers that went from right to wrong, or from wrong to right.'),
    ...column('Changed', 'detail', 'share', rows.map((row) => ({ value: row.changed })), 'Changed: the share with another text.'),
    ...column('Bits/byte', 'detail', 'signed', rows.map((row) => ({ value: is_own || row.difference === null ? null : -row.difference }))),
  ];
  const run_notes = is_own ? ['All runs: the server refused temperature'] : [];
  return ok({ runs, tasks: [{ task, metric: 'acc', higher_is_better: true, rows, notes, measure: 'acc', extent: `${n} items`, columns }], run_notes, warnings: is_own ? ['./runA/checkpoint-1000: not only the weights differ, but also the chat template'] : [] });
}
