// Lays out the table of checkpoints with one column for each task. Runs of a model that differ in a setting get a row each.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';
import { checkpoint_label } from '../../lib/model_options.ts';
import { metric, run_word } from '../../lib/words.ts';

type Table = Pick<Schemas['CheckpointTable'], 'columns' | 'rows'>;
type Column = Table['columns'][number];

export interface GridCell extends Readonly<Schemas['CheckpointCell']> { task: string; is_scored: boolean }
// `facts` are those that all of the task's scores share, and `variant` has the others.
export interface GridTask { task: string; facts: string[] }
export interface GridRow { model: Schemas['ModelRef']; variant: string; cells: GridCell[] }

function facts_of(column: Column): string[] {
  const measure = column.metric === '' ? 'no score' : metric(column.metric, column.filter) + (column.higher_is_better ? '' : ' ↓');
  return [measure, ...(column.shots > 0 ? [`${column.shots}-shot`] : []), counted(column.n, 'item'), ...column.settings];
}

// A label for each of the API's columns of one task. Two of them never read the same, because their scores are not comparable.
function variants_of(columns: Column[], shared: string[]): string[] {
  if (columns.length === 1) return [''];
  const labels = columns.map((column) => facts_of(column).filter((fact) => !shared.includes(fact)).join(' · '));
  return labels.map((label, i) => {
    const later = labels.slice(i + 1).filter((other) => other === label).length;
    if (later === 0) return label === '' ? 'default settings' : label;
    return `${label === '' ? '' : `${label} · `}other questions or prompts${later > 1 ? ` (${later})` : ''}`;
  });
}

export function checkpoint_grid(table: Table): { tasks: GridTask[]; rows: GridRow[] } {
  const variants = new Map<Column, string>();
  const tasks = [...new Set(table.columns.map((column) => column.task))].map((task) => {
    const columns = table.columns.filter((column) => column.task === task);
    const facts = columns.map(facts_of).reduce((shared, own) => shared.filter((fact) => own.includes(fact)));
    variants_of(columns, facts).forEach((label, i) => variants.set(columns[i]!, label));
    return { task, facts };
  });
  const rows = table.rows.flatMap(({ model, cells }) => {
    const by_variant = new Map<string, GridCell[]>();
    // The server lists the latest first, and a sweep reads better in its own order.
    for (const cell of cells.toReversed()) {
      const column = table.columns[cell.column]!, variant = variants.get(column)!;
      by_variant.set(variant, [...(by_variant.get(variant) ?? []), { ...cell, task: column.task, is_scored: column.metric !== '' }]);
    }
    return [...by_variant].map(([variant, own]) => ({ model, variant, cells: own }));
  });
  return { tasks, rows };
}

export function row_label(row: GridRow): string {
  return checkpoint_label(row.model) + (row.variant === '' ? '' : ` with ${row.variant}`);
}

// The rows with only the cells that a search finds.
export function matching_rows(rows: GridRow[], phrase: string): GridRow[] {
  const has_phrase = (text: string | undefined) => text?.toLowerCase().includes(phrase.toLowerCase());
  return rows
    .map((row) => ({ ...row, cells: row.cells.filter((cell) => [checkpoint_label(row.model), row.variant, cell.name, cell.task].some(has_phrase)) }))
    .filter((row) => row.cells.length > 0);
}

// `word` is JOB.RUN.
export interface RankableTask { task: string; runs: { word: string; label: string }[] }

// The tasks that have at least two scores.
export function rankable_tasks(tasks: GridTask[], rows: GridRow[]): RankableTask[] {
  return tasks.map(({ task }) => ({
    task,
    runs: rows.flatMap((row) => row.cells.filter((cell) => cell.task === task && cell.is_scored).map((cell) => ({ word: run_word(cell.job, cell.run), label: cell.name ?? row_label(row) }))),
  })).filter(({ runs }) => runs.length > 1);
}
