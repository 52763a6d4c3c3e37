import { describe, expect, test } from 'vitest';
import * as words from './words.ts';

const none = { connected: 0, computing: 0, storing: 0, idle: 0, coordinating: 0, quarantined: 0, away: 0, leaving: 0, paused: 0, paused_coordinators: 0, removed: 0 };
const no_jobs = { waiting: 0, running: 0, done: 0, failed: 0, cancelled: 0 };
const pool = (machines: Partial<typeof none>, running: number, waiting = 0) => ({ machines: { ...none, ...machines }, jobs: { ...no_jobs, running, waiting } });

describe('the pool in a sentence agrees in number', () => {
  test.each([
    [pool({}, 0), 'No machines have joined yet.'],
    [pool({ connected: 1, coordinating: 1 }, 1), 'No machines have joined yet.'],
    [pool({ away: 3 }, 0), 'No machines are online.'],
    [pool({ connected: 1, idle: 1 }, 0), 'One machine is waiting for a job.'],
    [pool({ connected: 2, idle: 2 }, 0, 1), 'Two machines are online and one job is waiting.'],
    [pool({ connected: 2, computing: 2 }, 0, 1), 'Two machines are preparing one job.'],
    [pool({ connected: 2, computing: 2 }, 0), 'Two machines are waiting for a job.'],
    [pool({ connected: 3, idle: 2, coordinating: 1 }, 0), 'Two machines are waiting for a job.'],
    [pool({ connected: 1, quarantined: 1 }, 0), 'One machine is online but quarantined.'],
    [pool({ connected: 1, idle: 1 }, 3), 'One machine is running three jobs.'],
    [pool({ connected: 1, computing: 1 }, 1), 'One machine is running one job.'],
    [pool({ connected: 2, paused: 2 }, 0), 'Two machines are paused, and none is available.'],
    [pool({ connected: 2, idle: 1, paused: 1 }, 0), 'One machine is waiting for a job, and one machine is paused.'],
    [pool({ connected: 2, idle: 1, coordinating: 1, paused_coordinators: 1 }, 0), 'The coordinator is paused, so no job can start.'],
    [pool({ connected: 1, coordinating: 1, removed: 2 }, 0), 'Every machine has been removed.'],
    [pool({ connected: 412, computing: 322, idle: 90 }, 3), '322 machines are running three jobs.'],
  ])('%#', (of, text) => expect(words.pool_sentence(of)).toBe(text));
});

test('of very many jobs some are not listed', () => {
  expect(words.left_out_sentence(3_400)).toBe('3,400 more jobs are not listed.');
  expect(words.left_out_sentence(1)).toBe('One more job is not listed.');
});
test('what settled weeks ago is not just settled', () => {
  expect([1_000, 20 * 86_400_000].map((age_ms) => words.settled_title(5e9, 5e9 + age_ms))).toEqual(['Just settled', 'Last settled']);
});

test.each([
  ['waiting', 'waiting for a coordinator', 'waiting for a coordinator'], ['waiting', 'no machine is free to compute', 'waiting: no machine is free to compute'],
  ['cancelled', '', 'cancelled'], ['cancelled', 'cancelled', 'cancelled'],
] as const)('%s because of “%s”', (state, reason, text) => expect(state + words.because({ state, reason })).toBe(text));
test.each([
  ['done', 'An identical job ran on 2026-11-20. Submitting opens that run, unless it lacks votes.'], ['running', 'An identical job was submitted on 2026-11-20. Submitting opens that run.'],
  ['failed', 'An identical job failed on 2026-11-20. Submitting starts a new run.'], ['cancelled', 'An identical job from 2026-11-20 was cancelled. Submitting starts a new run.'],
] as const)('a request that was there before, and is %s', (state, text) => expect(words.same_run_sentence({ state }, '2026-11-20')).toBe(text));
test('a machine without a job says why, and what else it does', () => {
  expect(words.without_job({ state: 'idle', reason: 'its 4.0 GiB are too few' })).toBe('its 4.0 GiB are too few');
  expect(words.without_job({ state: 'idle', reason: '' })).toBe('waiting for work');
  expect(words.without_job({ state: 'storing', reason: 'no job is running' })).toBe('holding job records; no job is running');
});

test.each([[8, 15.6 * 2 ** 30, '8 cores, 15.6 GiB'], [1, null, '1 core'], [null, null, '']])('hardware %#', (cores, memory_bytes, text) => expect(words.hardware({ cores, memory_bytes })).toBe(text));
test.each([[null, '–'], [{ best: 1, worst: 3, of: 9 }, '1–3'], [{ best: 4, worst: 4, of: 9 }, '4']])('rank %#', (rank, text) => expect(words.rank(rank)).toBe(text));

test('a score leads to its own column of the leaderboard', () => {
  const column = { task: 'tinyMMLU', metric: 'acc_norm_raw', shots: 5 };
  expect(words.board_path(column)).toBe('/leaderboard?task=tinyMMLU&metric=acc_norm_raw&shots=5');
  expect([column, { ...column, shots: 0 }].map(words.metric_and_shots)).toEqual(['acc_norm (raw), 5-shot', 'acc_norm (raw)']);
});

test('hardware shows what is lent, in the units that the lender typed', () => {
  const machine = { cores: 2, memory_bytes: 23.5 * 2 ** 30 };
  expect(words.hardware({ ...machine, lent_threads: 1, lent_memory_bytes: 4e9 })).toBe('1 thread, 4.0 GB');
  expect(words.hardware({ ...machine, lent_memory_bytes: 64e9, gpu_memory_bytes: 2 ** 33 })).toBe('2 cores, 23.5 GiB, GPU 8.0 GiB');
});

const votes = { agree: 2, wanted: 2, disagree: 0, same_bits: true, trusted_alone: false };
test.each([[votes, '2 of 2'], [{ ...votes, agree: 1 }, '1 of 2'], [{ ...votes, agree: 3 }, '3'], [{ ...votes, agree: 0 }, 'unchecked'], [{ ...votes, agree: 1, trusted_alone: true }, '1, trusted']])('votes %#', (of, text) => expect(words.votes(of)).toBe(text));

test.each([
  [{ name: 'org/model', commit: 'abcdef0123456789', is_directory: false }, '/models/org/model@abcdef012345'],
  [{ name: 'gpt2', commit: 'abcdef0123456789', is_directory: false }, '/models/-/gpt2@abcdef012345'],
  [{ name: '/home/مودل', commit: 'abcdef0123456789', is_directory: true }, '/models/dir/abcdef0123456789'],
  [{ name: 'org/<b>?#', commit: 'abcdef0123456789', is_directory: false }, '/models/org/%3Cb%3E%3F%23@abcdef012345'],
])('model path %#', (model, path) => expect(words.model_path(model, true)).toBe(path));

test.each([
  [votes, '2 of 2 machines agree, bit for bit'],
  [{ ...votes, disagree: 1, same_bits: false }, '2 of 2 machines agree within the tolerance; 1 disagreed'],
  [{ ...votes, agree: 1 }, '1 of 2 machines agrees; no other machine was available'],
  [{ ...votes, agree: 3 }, '3 machines agree, bit for bit'],
  [{ ...votes, agree: 1, trusted_alone: true }, 'answered by one trusted machine, not cross-checked'],
])('agreement %#', (of, text) => expect(words.agreement(of)).toBe(text));

test.each([
  ['open', true, false, 'active'], ['used', true, false, 'in use'], ['used', false, false, 'used'], ['expired', true, false, 'in use'], ['open', true, true, 'suspended'],
] as const)('a token that is %s, gives access: %s, is suspended: %s', (state, gives_access, suspended, text) => expect(words.token_state({ state, gives_access, suspended })).toBe(text));
