// Lays out the table of checkpoints with one column for each task. Runs of a model that differ in a setting get a row each.
import type { Schemas } from '../../lib/api.ts';
import { counted } from '../../lib/format.ts';
import { metric } from '../../lib/words.ts';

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
