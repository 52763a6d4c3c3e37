import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { describe_board, model_details, short_name } from './boards.ts';
import { unranked_runs } from './unranked.ts';

const board = (id: string, n: number) => ({ id, task: 'mc', n, documents: 30, is_subset: false, settings: ['0-shot'], runs: [] as Schemas['BoardRun'][] }) as Schemas['BoardSummary'];

test('no two boards read the same', () => {
  const all = [board('aaaa1', 30), board('bbbb1', 30), board('cccc1', 6)];
  expect(all.map((one) => describe_board(one, all))).toEqual(['30 questions, 0-shot, version aaaa', '30 questions, 0-shot, version bbbb', '6 of 30 questions, 0-shot']);
});

test('a row names its commit and dtype only if they tell it from another', () => {
  const run = (name: string, commit: string, dtype = 'float32') => ({ model: { name, commit, dtype, parameters: null, is_directory: false } });
  expect(model_details(run('a', '11'), [run('a', '11'), run('b', '22')])).toEqual([]);
  expect(model_details(run('a', '11'), [run('a', '11'), run('a', '22', 'bfloat16')])).toEqual(['@11', 'float32']);
});

test('a run’s name does not repeat its model', () => {
  const model = { name: 'org/a', commit: '11', dtype: 'float32', parameters: null, is_directory: false };
  expect(['both/org/a/part-2', 'tone/v2'].map((name) => short_name({ name, model }))).toEqual(['both', 'tone/v2']);
});

test('unranked runs are counted by their reason', () => {
  const own = (task: string) => ({ uploaded: true, private: false, scores: [], tasks: [task] });
  const scored = (n: number) => ({ uploaded: false, private: false, tasks: ['gsm8k'], scores: [{ task: 'gsm8k', n, documents: 1319, interval: { low: 0, high: 1 } } as Schemas['Score']] });
  expect(unranked_runs([scored(2), own('mc'), own('qa'), own('mc'), scored(1319)])).toEqual([
    { runs: '3 runs of mc, qa', why: 'Own questions and uploaded tasks are not ranked here.' },
    { runs: '1 run of gsm8k', why: 'A rank needs all of a task’s items.' },
  ]);
});
