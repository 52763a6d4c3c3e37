// The list of experiments. A run that is in no experiment is listed like an experiment of one model.
import type { Schemas } from '../../lib/api.ts';
import { short } from '../../lib/format.ts';
import { checkpoint_label, with_options } from '../../lib/model_options.ts';
import { score_text } from '../../lib/score_unit.ts';
import { run_path, run_word } from '../../lib/words.ts';
import { listed_scores } from '../jobs/listed_scores.ts';
import { entry_names } from './experiment_scores.ts';
import { experiment_title } from './experiment_words.ts';

type Experiment = Schemas['ExperimentDetail'];
type Run = Schemas['ExperimentRun'];

// `text` is empty for answers without a score.
export interface Result { task: string; text: string; job: string; run: number }
// `open` are its runs that are not done.
export interface ListedModel { label: string; results: Result[]; open: Run[] }
export interface Entry { title: string; path: string; started_at_ms: number; models: ListedModel[] }

function experiment_entry(experiment: Experiment): Entry {
  const models = experiment.rows.map((row) => ({
    label: entry_names(row, experiment).label,
    results: row.cells.map(({ column: index, value, job, run }) => {
      const column = experiment.columns[index]!;
      return { task: column.task, text: column.metric === '' || column.measures_divergence ? '' : score_text(column, value), job, run };
    }),
    open: row.runs.filter(({ state }) => state !== 'done'),
  }));
  return { title: experiment_title(experiment), path: `/experiments/${experiment.id}`, started_at_ms: experiment.started_at_ms, models };
}

function run_entry(one: Schemas['Job']): Entry {
  const { job, run, model } = one, is_done = one.state === 'done';
  const scores = listed_scores(one).filter(({ task }, i, all) => all.findIndex((other) => other.task === task) === i);
  const results = (scores.length > 0 || !is_done ? scores : one.tasks.map((task) => ({ task, text: '' }))).map(({ task, text }) => ({ task, text, job, run }));
  return { title: one.name ?? short(job), path: run_path(job, run), started_at_ms: one.accepted_at_ms, models: [{ label: with_options(checkpoint_label(model), model), results, open: is_done ? [] : [one] }] };
}

// The latest comes first.
export function list_entries(experiments: Experiment[], jobs: Schemas['Job'][]): Entry[] {
  const listed = new Set(experiments.flatMap(({ rows }) => rows.flatMap(({ runs }) => runs.map(({ job = '', run = 0 }) => run_word(job, run)))));
  const others = jobs.filter(({ job, run }) => !listed.has(run_word(job, run)));
  return [...experiments.map(experiment_entry), ...others.map(run_entry)].sort((a, b) => b.started_at_ms - a.started_at_ms);
}

// A model's tasks can be in several runs, so the comparison opens on two that share one.
export function comparison_path(baseline: ListedModel, candidate: ListedModel): string {
  const in_candidate = ({ task }: Result) => candidate.results.find((other) => other.task === task);
  const a = baseline.results.find(in_candidate) ?? baseline.results[0]!, b = in_candidate(a) ?? candidate.results[0]!;
  return `/compare?a=${run_word(a.job, a.run)}&b=${run_word(b.job, b.run)}`;
}
