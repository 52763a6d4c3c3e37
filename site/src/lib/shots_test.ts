import { expect, test } from 'vitest';
import { shot_fields, shots_text } from './shots.ts';

test('the shots of a run survive the link to the form', () => {
  expect(shot_fields(shots_text(0, { hellaswag: 10, mmlu: 5 }))).toEqual({ num_fewshot: 0, task_fewshot: { hellaswag: 10, mmlu: 5 } });
  expect(shot_fields(shots_text(5))).toEqual({ num_fewshot: 5 });
  expect(shot_fields(shots_text(null))).toEqual({ num_fewshot: null });
});

test.each(['many', '1,2', 'a=1,a=2', '=1', 'a=', '-1'])('%s is refused', (text) => {
  expect(shot_fields(text)).toBeNull();
});
