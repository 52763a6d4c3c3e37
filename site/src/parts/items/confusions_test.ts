import { expect, test } from 'vitest';
import { cell_of, confusion_matrix } from './confusions.ts';

const confusions = (...cells: [string, string | null, number][]) => cells.map(([target, answer, count], cell) => ({ cell, target, answer, count }));
const counts = ({ rows }: ReturnType<typeof confusion_matrix>) => rows.map(({ target, total, cells }) => [target, total, ...cells.map((one) => one?.count ?? 0)]);

test('a label that is never answered has a column, and a reply without a label is no label’s', () => {
  const matrix = confusion_matrix(confusions(['fraud', null, 1], ['fraud', 'no label', 4], ['no label', 'no label', 9]), 12);
  expect(matrix.answers).toEqual(['fraud', 'no label', null]);
  expect(counts(matrix)).toEqual([['fraud', 5, 0, 4, 1], ['no label', 9, 0, 9, 0]]);
});

test('of many labels, the rows are those with the lowest scores, however small they are', () => {
  const matrix = confusion_matrix(confusions(['a', 'a', 90], ['a', 'd', 30], ['b', 'c', 2], ['c', 'a', 1], ['c', 'c', 1], ['d', 'd', 9]), 2);
  expect(matrix).toMatchObject({ label_count: 4, answers: ['b', 'c', 'a'] });
  expect(counts(matrix)).toEqual([['b', 2, 0, 2, 0], ['c', 2, 0, 1, 1]]);
});

test.each([['cell=0', 0], ['cell=', undefined], ['cell=-1', undefined], ['cell=x', undefined]])('the address %s', (query, cell) => {
  expect(cell_of(new URLSearchParams(query))).toBe(cell);
});
