// The stand-in's labels: the file `own_questions` has 12, and its items take them in turn.
import * as fx from './fixtures.ts';

const kLabels = ['billing', 'fraud', fx.kHostile.markup, fx.kHostile.arabic, fx.kHostile.long, 'bug', 'refund', 'shipping', 'login', 'praise', 'spam', 'other'];

// By the number of the cell.
export function confusion_cells(job: fx.JobFixture, task: fx.TaskFixture): { target: string; answer: string | null; items: number[] }[] {
  const marks = fx.marks_of(job, task);
  const items = Array.from(marks, (_, i) => i);
  const answer_of = (i: number) => ((marks.charCodeAt(i) & 1) === 1 ? kLabels[i % kLabels.length] : i % 7 === 0 ? null : kLabels[(i + 1) % kLabels.length]);
  return kLabels.flatMap((target, t) => [...kLabels, null].map((answer) => ({ target, answer, items: items.filter((i) => i % kLabels.length === t && answer_of(i) === answer) }))).filter((cell) => cell.items.length > 0);
}

export function parts_of(job: fx.JobFixture, task: fx.TaskFixture): fx.Schemas['TaskParts'] {
  if (task.task !== 'own_questions') return { parts: [] };
  const confusions = confusion_cells(job, task).map(({ target, answer, items }, cell) => ({ cell, target, answer, count: items.length }));
  const items = kLabels.map((value) => {
    const own = confusions.filter(({ target }) => target === value), n = own.reduce((sum, one) => sum + one.count, 0);
    const score = (own.find(({ answer }) => answer === value)?.count ?? 0) / n, { low, high } = fx.interval(score, n), miss = own.find(({ answer }) => answer !== value);
    return { value, n, ungraded: 0, score, stderr: null, low, high, ...(miss && { remark: `${miss.count} ${miss.answer === null ? 'without a label' : `taken for ${miss.answer}`}` }) };
  });
  return { parts: [{ part: 'label', metric: task.metric, filter: 'none', notes: [], items, confusions }] };
}
