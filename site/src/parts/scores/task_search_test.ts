import { expect, test } from 'vitest';
import { lm_eval_rows, matches, nearest_name, right_spelling } from './task_search.ts';

const kNames = ['gsm8k', 'ifeval', 'mmlu_pro', 'tinyMMLU', 'hellaswag'];

test('a search ignores case and separators', () => {
  const found = (search: string) => kNames.filter((name) => matches({ name, title: '' }, search));
  expect(['IFEval', 'MMLU-Pro', 'GSM 8k', 'mmlu'].map(found)).toEqual([['ifeval'], ['mmlu_pro'], ['gsm8k'], ['mmlu_pro', 'tinyMMLU']]);
});

test('the right spelling is named, but another task of lm-eval is left alone', () => {
  expect(['IFEval', 'tinymmlu', 'ifeval', 'gsm8k_cot'].map((typed) => right_spelling(typed, kNames))).toEqual(['ifeval', 'tinyMMLU', undefined, undefined]);
  expect(['Helaswag', 'gms8k', 'squad'].map((typed) => nearest_name(typed, kNames))).toEqual(['hellaswag', 'gsm8k', undefined]);
});

test('lm-eval’s tasks are offered once each, and only if the pool has lm-eval', () => {
  const others = [{ name: 'ifeval', children: [], documents: 541, results: 1 }, { name: 'quiz', children: [], documents: 2, results: 1 }];
  const rows = lm_eval_rows({ items: [], others, has_lm_eval: true });
  expect(rows.filter((row) => ['ifeval', 'quiz', 'aime25'].includes(row.name)).map((row) => [row.name, row.documents])).toEqual([['ifeval', 541], ['quiz', 2], ['aime25', 0]]);
  expect(lm_eval_rows({ items: [], others, has_lm_eval: false })).toEqual([]);
});
