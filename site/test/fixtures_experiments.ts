// The stand-in's experiments, with the scores of checkpoint_scores().
import { comparison } from './answers_results.ts';
import { checkpoint_scores } from './answers_sweeps.ts';
import * as fx from './fixtures.ts';
import { kPercent } from '../src/lib/score_unit.ts';

type Detail = fx.Schemas['ExperimentDetail'];
type Row = Detail['rows'][number];

export const kExperiments = ['models', 'training', 'variants', 'single', 'divergence', 'incomplete', 'migrated'] as const;
export const experiment_id = (kind: (typeof kExperiments)[number]) => fx.hex(900 + kExperiments.indexOf(kind), 16);

// Gives each row one of the pool's runs, so that its links open.
function with_runs({ columns, rows }: Pick<Detail, 'columns' | 'rows'>, indices: number[]): Pick<Detail, 'columns' | 'rows'> {
  return { columns, rows: rows.map((row, i) => {
    const { job, run, model } = fx.kJobs[indices[i]!]!;
    return { ...row, model: fx.model(model).name, runs: [{ state: 'done', job, run }], cells: row.cells.map((cell) => ({ ...cell, job, run })) };
  }) };
}

export function experiments(scenario: fx.Scenario): Detail[] {
  const table = checkpoint_scores(scenario);
  if (table.rows.length === 0) return [];
  // The first checkpoints, on the tasks in these columns of the table.
  function scores(length: number, wanted: number[], names: (i: number) => Partial<Row> = () => ({})): Pick<Detail, 'columns' | 'rows'> {
    const rows = table.rows.slice(0, length).map(({ model, cells }, i): Row => ({
      model: model.label!, variant: '', name: '', runs: [{ state: 'done', job: cells[0]!.job, run: 1 }],
      cells: cells.filter(({ column }) => wanted.includes(column)).map((cell) => ({ ...cell, column: wanted.indexOf(cell.column) })), ...names(i),
    }));
    return { columns: wanted.map((column) => table.columns[column]!), rows };
  }
  const { job, run } = fx.kJobs[0]!;
  const open: fx.Schemas['ExperimentRun'][] = [{ state: 'running', job, run, settled: 40, total: 100 }, { state: 'failed', job, run, reason: 'the model needs 5.6 GB of memory' }, { state: 'removed' }, { state: 'unsubmitted' }, { state: 'unsubmitted' }];
  const parts: Record<(typeof kExperiments)[number], Pick<Detail, 'columns' | 'rows'> & Partial<Detail>> = {
    models: with_runs(scores(3, [0, 1]), [5, 7, 8]),
    training: { ...scores(6, [0, 1, 2]), name: 'lr3', trainings: table.trainings.filter(({ name }) => name === 'lr3') },
    variants: { ...scores(3, [1], (i) => ({ model: fx.model(0).name, name: `tone/v${i + 1}`, variant: `system_instruction="Answer in ${i + 1} words."` })), name: 'tone', varied: ['system_instruction'] },
    single: { ...scores(1, [0, 1, 2], () => ({ model: fx.kHostile.long })), name: fx.kHostile.markup, command: `muster run --llm_name ${fx.kHostile.long} --system_instruction '${'Be brief. '.repeat(40)}'` },
    divergence: scores(4, [3]),
    incomplete: { ...scores(6, [0, 1], (i) => (i === 0 ? {} : { cells: [], runs: [open[i - 1]!] })), name: fx.kHostile.arabic },
    migrated: { ...scores(1, [0]), name: 'first', command: '' },
  };
  return kExperiments.map((kind, i) => {
    const { rows } = parts[kind], models = [...new Set(rows.map(({ model }) => model))], states = rows.flatMap(({ runs }) => runs.map(({ state }) => state));
    return {
      id: experiment_id(kind), name: '', owner: '', varied: [], command: `muster run --llm_name ${models.join(' ')} --tasks tinyMMLU`, started_at_ms: fx.kNow - 3_600_000 * (i + 1),
      models: models.slice(0, 3), model_count: models.length, variant_count: new Set(rows.map(({ variant }) => variant)).size, run_count: states.length,
      removed_count: states.filter((state) => state === 'removed').length, unsubmitted_count: states.filter((state) => state === 'unsubmitted').length,
      trainings: [], has_muster_acc: true, is_complete: true, ...parts[kind],
    };
  });
}

export function experiment_page(query: URLSearchParams, scenario: fx.Scenario): object {
  const kOnlyInDetail = ['columns', 'rows', 'trainings', 'has_muster_acc', 'is_complete'], limit = Number(query.get('limit') ?? 20);
  const found = experiments(scenario).filter(({ name, command }) => (name + command).includes(query.get('q') ?? ''));
  const items = found.slice(0, limit).map((one) => Object.fromEntries(Object.entries(one).filter(([key]) => !kOnlyInDetail.includes(key))));
  return { items, next: found.length > limit ? '1' : null };
}

export const kColleaguesExperiment = fx.hex(899, 16);
const kTopics = ['fraud', fx.kHostile.markup, '', fx.kHostile.arabic, 'billing', 'shipping'];

// The figures of the two runs' comparison.
function compared_summary(summary: fx.Schemas['Summary'], query: URLSearchParams, scenario: fx.Scenario): fx.Schemas['Summary'] {
  const { a, b, task, difference, trend = 'unclear' } = comparison(query, scenario).body as fx.Schemas['Comparison'];
  if (task === null || !difference) return { ...summary, tasks: [] };
  const models = [a, b].map(({ model }) => ({ name: model.name.split('/').at(-1)!, model: model.name, variant: {}, state: 'done' }));
  const change = { difference: difference.value, text: kPercent.change(difference.value), trend, interval: { low: difference.low, high: difference.high, text: kPercent.change_range(difference) } };
  const cells = [a, b].map(({ job, run, score }, m) => ({ score: score!.value, text: kPercent.score(score!.value).slice(0, -1), run: `${job}.${run}`, ...(m > 0 && { change }) }));
  const text = `${models[1]!.name} ${trend === 'unclear' ? 'shows no clear difference from' : `is ${trend} than`} ${models[0]!.name}.`;
  return { ...summary, models, tasks: [{ task, metric: a.score!.metric, is_share: true, is_at_chance: false, cells }, ...summary.tasks.slice(1)], verdicts: [{ text, trend }] };
}

// One summary, or none. Two runs and the colleague's experiment have two of the models of the first experiment.
export function summary(query: URLSearchParams, scenario: fx.Scenario): fx.Schemas['Summary'][] {
  const asked = query.get('experiment') ?? kColleaguesExperiment, is_pair = asked === kColleaguesExperiment, pair = query.has('a') ? [query.get('a')!, query.get('b')!] : undefined;
  const points = (share: number) => `${share > 0 ? '+' : ''}${(100 * share).toFixed(1)}`;
  return experiments(scenario).filter(({ id }) => id === (is_pair ? experiment_id('models') : asked)).map((experiment): fx.Schemas['Summary'] => {
    const rows = experiment.rows.slice(0, is_pair ? 2 : undefined);
    const models = rows.map(({ model, variant, runs }) => ({ name: variant || model.split('/').at(-1)!, model, variant: {}, state: runs[0]!.state }));
    const cell = (difference: number, m: number): fx.Schemas['SummaryCell'] => {
      const low = difference - 0.08, high = difference + 0.08, score = 0.4 + difference;
      const change = { difference, text: points(difference), trend: low > 0 ? 'better' : high < 0 ? 'worse' : 'unclear', interval: { low, high, text: `${points(low)} to ${points(high)}` } } as const;
      return { score, text: points(score).slice(1), ...(m > 0 && { change }), ...(rows.length === 1 && { interval: { low: 0.32, high: 0.48, text: '32.0 to 48.0' } }) };
    };
    const values = kTopics.map((value, v) => ({ value, questions: 5, cells: rows.map(({ cells }, m) => (cells.length === 0 ? { score: null, text: '' } : { ...cell(m === 0 ? 0 : 0.05 * v - 0.2, m), ...(v === 0 && m === rows.length - 1 && { remark: 'never answered' }) })) }));
    const column = query.get('group_by'), is_grouped = column === 'topic';
    const tasks = experiment.columns.filter((column) => !column.measures_divergence).map(({ task, metric }, t) => ({
      task, metric, is_share: true, is_at_chance: t === 0,
      cells: rows.map(({ cells }, m): fx.Schemas['SummaryCell'] => {
        if (cells.length === 0) return { score: null, text: '' };
        const { change, ...own } = cell(0.06 * m * (t === 1 ? -1 : 1), m);
        return { ...own, run: pair?.[m] ?? `${cells[0]!.job}.${cells[0]!.run}`, ...(change && { change: { ...change, loss: { ratio: m, is_far_higher: m > 1 } } }) };
      }),
      ...(is_grouped && t === 1 && { group_by: [{ column, notes: ['Groups with fewer than 5 questions are not tested.'], shown: 4, values }] }),
    }));
    const warnings = [...(is_pair ? [] : [fx.kHostile.markup]), ...(column === null || is_grouped ? [] : [`No task has the column '${column}'.`])];
    const loss = rows.length === 2 ? " Loss: the second model's cross-entropy on the right answers, divided by the first's; above 1x is worse." : '';
    return { models, tasks, columns: ['topic', 'level'], caption: `acc in %; 100 random questions each.${loss}`, warnings, verdicts: rows.length === 1 ? [] : [{ text: `${models.at(-1)!.name} is mixed against ${models[0]!.name}.`, trend: 'mixed' }] };
  }).map((one) => (pair ? compared_summary(one, query, scenario) : one));
}
