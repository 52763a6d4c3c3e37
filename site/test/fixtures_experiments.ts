// The stand-in's experiments, with the scores of checkpoint_scores().
import { checkpoint_scores } from './answers_sweeps.ts';
import * as fx from './fixtures.ts';

type Detail = fx.Schemas['ExperimentDetail'];
type Row = Detail['rows'][number];

export const kExperiments = ['models', 'training', 'variants', 'single', 'divergence', 'incomplete', 'migrated'] as const;
export const experiment_id = (kind: (typeof kExperiments)[number]) => fx.hex(900 + kExperiments.indexOf(kind), 16);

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
    models: scores(3, [0, 1], (i) => ({ model: fx.model(i).name })),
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

// One summary, or none. Two runs and the colleague's experiment have two of the models of the first experiment.
export function summary(query: URLSearchParams, scenario: fx.Scenario): fx.Schemas['Summary'][] {
  const asked = query.get('experiment') ?? kColleaguesExperiment, is_pair = asked === kColleaguesExperiment;
  const points = (share: number) => `${share > 0 ? '+' : ''}${(100 * share).toFixed(1)}`;
  return experiments(scenario).filter(({ id }) => id === (is_pair ? experiment_id('models') : asked)).map((experiment) => {
    const rows = experiment.rows.slice(0, is_pair ? 2 : undefined);
    const models = rows.map(({ model, variant, runs }) => ({ name: variant || model, model, variant: {}, state: runs[0]!.state }));
    const tasks = experiment.columns.filter((column) => !column.measures_divergence).map(({ task, metric }, t) => ({
      task, metric, is_share: true, is_at_chance: t === 0,
      cells: rows.map(({ cells }, m): fx.Schemas['SummaryCell'] => {
        if (cells.length === 0) return { score: null, text: '' };
        const difference = 0.06 * m * (t === 1 ? -1 : 1), low = difference - 0.08, high = difference + 0.08;
        const change = { difference, text: points(difference), trend: low > 0 ? 'better' : high < 0 ? 'worse' : 'unclear', interval: { low, high, text: `${points(low)} to ${points(high)}` }, loss: { ratio: m, is_far_higher: m > 1 } } as const;
        return { score: 0.4 + difference, text: points(0.4 + difference).slice(1), run: `${cells[0]!.job}.1`, ...(m > 0 && { change }) };
      }),
    }));
    return { models, tasks, caption: 'acc in %; 100 random questions each.', warnings: is_pair ? [] : [fx.kHostile.markup], verdicts: [{ text: `${models.at(-1)!.name} is mixed against ${models[0]!.name}.`, trend: 'mixed' }] };
  });
}
