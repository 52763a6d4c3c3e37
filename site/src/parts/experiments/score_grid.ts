// Lays out the scores of checkpoints, with one column for each task.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';
import { adapter_name, checkpoint_label, further_options, with_options } from '../../lib/model_options.ts';
import { metric, run_word } from '../../lib/words.ts';

type Checkpoints = Pick<Schemas['CheckpointTable'], 'columns' | 'rows'>;
type Experiment = Pick<Schemas['ExperimentDetail'], 'columns' | 'rows' | 'model_count'>;
type Column = Schemas['CheckpointColumn'];
export type Cell = Schemas['CheckpointCell'];

// One way in which a task was run. `label` has what tells it from the others, and `rows` counts its scores.
export interface Setting { id: string; label: string; rows: number; is_shown: boolean }
export interface GridColumn { task: string; facts: string[]; is_scored: boolean; measures_divergence: boolean; settings: Setting[] }
// A row's place in a column: a score, or else the setting under which it has one.
export interface Place { cell?: Cell; elsewhere?: Setting }
// `label` names the row in a sentence, and `places` follow the columns.
export interface GridRow { title: string; details: string[]; label: string; model: Schemas['ModelRef']; places: Place[] }
export interface Grid { columns: GridColumn[]; rows: GridRow[] }

export function facts_of(column: Column): string[] {
  const measure = column.metric === '' ? 'no score' : metric(column.metric, column.filter) + (column.higher_is_better ? '' : ' ↓');
  return [measure, ...(column.shots > 0 ? [`${column.shots}-shot`] : []), counted(column.n, 'item'), ...column.settings];
}

const shared_facts = (columns: Column[]) => columns.map(facts_of).reduce((shared, own) => shared.filter((fact) => own.includes(fact)));
const own_facts = (column: Column, all: Column[]) => facts_of(column).filter((fact) => !shared_facts(all).includes(fact)).join(' · ');

// A run's own score on a KL divergence is its bits per byte, which a grid does not show.
function grid_column(columns: Column[], settings: Setting[]): GridColumn {
  const first = columns[0]!, { task, measures_divergence } = first, facts = shared_facts(columns);
  return { task, measures_divergence, settings, is_scored: first.metric !== '', facts: measures_divergence ? ['KL ↓', ...facts.slice(1)] : facts };
}

// Two labels never read the same, because their scores are not comparable.
function setting_labels(columns: Column[]): string[] {
  const labels = columns.map((column) => own_facts(column, columns));
  return labels.map((label, i) => {
    const later = labels.slice(i + 1).filter((other) => other === label).length;
    if (later === 0) return label === '' ? 'default settings' : label;
    return `${label === '' ? '' : `${label} · `}other questions or prompts${later > 1 ? ` (${later})` : ''}`;
  });
}

function grouped<T>(all: T[], key_of: (one: T) => string): T[][] {
  return [...new Set(all.map(key_of))].map((key) => all.filter((one) => key_of(one) === key));
}

// The table with only the scores that a search finds.
export function matching_scores({ columns, rows }: Checkpoints, phrase: string): Checkpoints {
  const has_phrase = (text: string | undefined) => text?.toLowerCase().includes(phrase.toLowerCase());
  const found = rows.map(({ model, cells }) => ({ model, cells: cells.filter(({ name, column }) => [checkpoint_label(model), adapter_name(model), name, columns[column]!.task, columns[column]!.settings_label].some(has_phrase)) }));
  return { columns, rows: found.filter((row) => row.cells.length > 0) };
}

// Each task is shown under the setting in `chosen`, or else the one with the most scores. The fullest columns come first.
export function checkpoint_grid(table: Checkpoints, chosen: string[]): Grid {
  const cells = table.rows.map((row) => new Map(row.cells.map((cell) => [table.columns[cell.column]!.id, cell])));
  const tasks = grouped(table.columns, (column) => column.task).flatMap((columns) => {
    const labels = setting_labels(columns);
    const settings = columns.map(({ id }, i) => ({ id, label: labels[i]!, rows: cells.filter((row) => row.has(id)).length, is_shown: false }))
      .filter(({ rows }) => rows > 0).sort((a, b) => b.rows - a.rows);
    const shown = settings.find(({ id }) => chosen.includes(id)) ?? settings[0];
    if (shown === undefined) return [];
    shown.is_shown = true;
    return [{ shown, column: grid_column(columns.filter(({ id }) => id === shown.id), settings) }];
  }).sort((a, b) => b.column.settings[0]!.rows - a.column.settings[0]!.rows);
  const titles = table.rows.map(({ model }) => adapter_name(model) ?? checkpoint_label(model));
  const rows = table.rows.map(({ model }, i): GridRow => {
    const title = titles[i]!, own = cells[i]!;
    // The same folder can hold different weights over time.
    const needs_facts = further_options(model) !== '' || titles.indexOf(title) !== titles.lastIndexOf(title);
    const places = tasks.map(({ shown, column }): Place => {
      const cell = own.get(shown.id), elsewhere = column.settings.find(({ id }) => own.has(id));
      return cell ? { cell } : { ...(elsewhere && { elsewhere }) };
    });
    return { title, model, places, label: with_options(checkpoint_label(model), model), details: needs_facts ? [`${adapter_name(model) === undefined ? model.commit.slice(0, 8) : checkpoint_label(model)}, ${with_options(model.dtype, model)}`] : [] };
  });
  return { columns: tasks.map(({ column }) => column), rows };
}

// The ids of the settings to show after `setting` is chosen in `column`.
export function choosing(chosen: string[], column: GridColumn, setting: Setting): string[] {
  const others = chosen.filter((id) => !column.settings.some((one) => one.id === id));
  return setting === column.settings[0] ? others : [...others, setting.id];
}

// How an experiment names one of its models and variants.
export function entry_names({ model, variant, name }: Experiment['rows'][number], { model_count }: Pick<Experiment, 'model_count'>): Pick<GridRow, 'title' | 'details' | 'label'> {
  const title = model_count === 1 && variant !== '' && name !== '' ? name : model;
  return { title, details: variant === '' ? [] : [variant], label: variant === '' || title === name ? title : `${title} with ${variant}` };
}

// `word` is JOB.RUN. The first run is the baseline.
export interface RankedRun { word: string; job: string; run: number; title: string; label: string }
export interface RankableTask { task: string; runs: RankedRun[] }

export function ranked_run({ job, run }: Cell, { title, label }: Pick<GridRow, 'title' | 'label'>): RankedRun {
  return { word: run_word(job, run), job, run, title, label };
}

// The tasks of the wanted columns that at least two runs have.
export function runs_by_task(experiment: Experiment, is_wanted: (column: Column) => boolean): RankableTask[] {
  const all = experiment.rows.flatMap((row) => row.cells.map((cell) => ({ column: experiment.columns[cell.column]!, run: ranked_run(cell, entry_names(row, experiment)) })));
  return grouped(all.filter(({ column }) => is_wanted(column)), ({ column }) => column.task)
    .map((same) => ({ task: same[0]!.column.task, runs: grouped(same, ({ run }) => run.word).map(([first]) => first!.run) }))
    .filter(({ runs }) => runs.length > 1);
}
