// The scores of an experiment, by model and by task.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';
import { metric, run_word } from '../../lib/words.ts';

type Experiment = Pick<Schemas['ExperimentDetail'], 'columns' | 'rows' | 'model_count'>;
type Column = Schemas['CheckpointColumn'];
export type Cell = Schemas['CheckpointCell'];

export function facts_of(column: Column): string[] {
  const measure = column.metric === '' ? 'no score' : metric(column.metric, column.filter) + (column.higher_is_better ? '' : ' ↓');
  return [measure, ...(column.shots > 0 ? [`${column.shots}-shot`] : []), counted(column.n, 'item'), ...column.settings];
}

function grouped<T>(all: T[], key_of: (one: T) => string): T[][] {
  return [...new Set(all.map(key_of))].map((key) => all.filter((one) => key_of(one) === key));
}

// How an experiment names one of its models and variants. `label` is for a sentence.
export function entry_names({ model, variant, name, is_renamed }: Experiment['rows'][number], { model_count }: Pick<Experiment, 'model_count'>): { title: string; label: string } {
  const title = model_count === 1 && variant !== '' && name !== '' ? name : is_renamed ? `${name} (${model})` : model;
  return { title, label: variant === '' || title === name ? title : `${title} with ${variant}` };
}

// `word` is JOB.RUN. The first run is the baseline.
export interface RankedRun { word: string; job: string; run: number; title: string; label: string }
export interface RankableTask { task: string; runs: RankedRun[] }

// The tasks of the wanted columns that at least two runs have.
export function runs_by_task(experiment: Experiment, is_wanted: (column: Column) => boolean): RankableTask[] {
  const all = experiment.rows.flatMap((row) => row.cells.map(({ column, job, run }) => ({ column: experiment.columns[column]!, run: { word: run_word(job, run), job, run, ...entry_names(row, experiment) } })));
  return grouped(all.filter(({ column }) => is_wanted(column)), ({ column }) => column.task)
    .map((same) => ({ task: same[0]!.column.task, runs: grouped(same, ({ run }) => run.word).map(([first]) => first!.run) }))
    .filter(({ runs }) => runs.length > 1);
}
