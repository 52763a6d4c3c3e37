// Lays out the confusion matrix of a task's labels.
import type { Schemas } from '../../lib/api.ts';

type Confusion = Schemas['Confusion'];

// A null answer is a reply without a label. A row's `total` includes its answers in the columns that are left out.
export interface Matrix { label_count: number; answers: (string | null)[]; rows: { target: string; total: number; cells: (Confusion | undefined)[] }[] }

const labels_of = ({ target, answer }: Confusion) => (answer === null ? [target] : [target, answer]);

// The lowest share of right answers comes first, and then the larger label, as in the table beside the matrix.
function targets_by_score(confusions: Confusion[]): string[] {
  const counts = new Map<string, { right: number; all: number }>();
  for (const { target, answer, count } of confusions) {
    const { right, all } = counts.get(target) ?? { right: 0, all: 0 };
    counts.set(target, { right: right + (answer === target ? count : 0), all: all + count });
  }
  return [...counts].sort(([, a], [, b]) => a.right / a.all - b.right / b.all || b.all - a.all).map(([target]) => target);
}

// With more labels than `max_labels`, the rows are the lowest ones. Half as many further columns have their commonest other answers.
export function confusion_matrix(confusions: Confusion[], max_labels: number): Matrix {
  const all = new Set([...confusions.map(({ target }) => target), ...confusions.flatMap(labels_of)]);
  const targets = all.size > max_labels ? targets_by_score(confusions).slice(0, max_labels) : [...all];
  const of_targets = confusions.filter(({ target }) => targets.includes(target)).toSorted((a, b) => b.count - a.count);
  const labels = [...new Set([...targets, ...of_targets.flatMap(labels_of)])].slice(0, Math.ceil(1.5 * max_labels));
  const by_target = new Map(targets.map((label) => [label, new Map<string | null, Confusion>()]));
  for (const one of confusions) by_target.get(one.target)?.set(one.answer, one);
  const answers = [...by_target.values()].some((row) => row.has(null)) ? [...labels, null] : labels;
  const rows = [...by_target].filter(([, row]) => row.size > 0)
    .map(([target, row]) => ({ target, total: [...row.values()].reduce((sum, one) => sum + one.count, 0), cells: answers.map((answer) => row.get(answer)) }));
  return { label_count: all.size, answers, rows };
}

// The cell that an address names.
export function cell_of(query: URLSearchParams): number | undefined {
  const text = query.get('cell') ?? '';
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

// The isolates keep a right-to-left label from reordering the words around it.
export function confusion_words({ target, answer }: Confusion): string {
  return `Target “\u2068${target}\u2069”, ${answer === null ? 'no label in the answer' : `answer “\u2068${answer}\u2069”`}`;
}

export function cell_words(parts: Schemas['TaskPart'][] | undefined, cell: number): string {
  const found = parts?.flatMap((part) => part.confusions).find((one) => one.cell === cell);
  return found ? confusion_words(found) : 'One cell of the confusion matrix';
}
