import { expect, test } from 'vitest';
import { type Row, summary_lines } from './summary_lines.ts';

const row = (is_share: boolean, difference: number): Row => ({
  task: 't', metric: 'm', is_share, is_at_chance: false,
  cells: [{ score: 0, text: '' }, { score: difference, text: '', change: { difference, text: '', trend: 'unclear' } }],
});

test('a perplexity shares no axis with points', () => {
  expect(summary_lines([row(true, 0.25), row(false, 900)]).map(({ plot }) => plot?.value)).toEqual([25, undefined]);
  expect(summary_lines([row(false, 900)]).map(({ plot }) => plot?.value)).toEqual([900]);
});
