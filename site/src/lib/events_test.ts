import { expect, test } from 'vitest';
import type { Schemas } from './api.ts';
import { ends_without_result_event, is_behind, is_new_to, is_of_map, lacks_machine, with_machine_event, with_marks_event, with_own_event, with_rate, with_scores } from './events.ts';

const rates = { until_ms: 100_000, every_ms: 5_000, items_per_s: [1, 2] };

test('the chart has a value for each interval that has passed, and nothing in between', () => {
  expect(with_rate(rates, { at_ms: 104_000, latest_rate: 3 })).toBe(rates);
  expect(with_rate(rates, { at_ms: 106_000, latest_rate: 3 })).toEqual({ ...rates, until_ms: 105_000, items_per_s: [1, 2, 3] });
  expect(with_rate(rates, { at_ms: 117_000, latest_rate: 3 })).toEqual({ ...rates, until_ms: 115_000, items_per_s: [1, 2, 0, 0, 3] });
});
test('the chart has the last ten minutes', () => {
  const later = with_rate(rates, { at_ms: 90_000_000, latest_rate: 3 });
  expect(later.items_per_s).toHaveLength(120);
  expect(later.items_per_s.slice(-2)).toEqual([0, 3]);
  expect(later.until_ms).toBe(90_000_000);
});

// Of the fields that count here.
const machine = (id: string, number: number, state = 'idle') => ({ machine: id, number, state }) as Schemas['Machine'] & Schemas['MachineEvent'];
const page = (items: Schemas['Machine'][], next: string | null = null): Schemas['MachinePage'] => ({ items, next });

test('an event of another machine changes nothing', () => {
  const own = machine('a', 1);
  expect(with_own_event(own, machine('b', 2, 'computing'))).toBe(own);
  expect(with_own_event(own, machine('a', 1, 'computing')).state).toBe('computing');
  expect(with_own_event({ ...own, items_per_s: 38.2 }, machine('a', 1, 'away')).items_per_s).toBeNull();
  expect(with_machine_event(page([own, machine('b', 2)]), machine('b', 2, 'away')).items.map((one) => one.state)).toEqual(['idle', 'away']);
});
test('a machine that comes back is missing from the list, whether or not it was here before', () => {
  const list = page([machine('a', 1), machine('c', 3)]);
  expect(lacks_machine(list, machine('b', 2))).toBe(true);
  expect(lacks_machine(list, machine('d', 4))).toBe(true);
  expect(lacks_machine(list, machine('c', 3, 'computing'))).toBe(false);
  expect(lacks_machine(list, machine('b', 2, 'away'))).toBe(false);
  expect(lacks_machine(page([]), machine('a', 1))).toBe(true);
});
test('a machine of another page is not missing', () => {
  const list = page([machine('c', 3), machine('e', 5)], 'more');
  expect([2, 4, 6].map((number) => lacks_machine(list, machine('x', number), false))).toEqual([false, true, false]);
});

const job = (id: string, settled = 7, ended_at_ms: number | null = null) => ({ job: id, run: 1, settled, ended_at_ms }) as Schemas['Job'] & Schemas['JobEvent'];
test('the list of what runs is asked for again when it changes, and not for each job that has no room in it', () => {
  const full = [job('a'), job('b')], told = new Set<string>();
  expect(is_behind(full, job('a'), 2, told)).toBe(false);
  expect(is_behind(full, job('a', 7, 99), 2, told)).toBe(true);
  expect(is_behind(full, job('c'), 2, told)).toBe(false);
  expect(is_behind(full, job('c', 7, 99), 2, told)).toBe(false);
  expect(is_behind(full, job('d', 0), 2, told)).toBe(true);
  expect(is_behind(full, job('d', 0), 2, told)).toBe(false);
  expect(is_behind([job('a')], job('c'), 2, told)).toBe(true);
});

test('a run is new to a list when it has just begun, or came to an end that is listed', () => {
  const told = (state: Schemas['JobState'], settled: number, ended_at_ms: number | null = null) => ({ ...job('a', settled, ended_at_ms), state });
  expect([told('running', 0), told('running', 7), told('done', 7, 99)].map((event) => is_new_to([], event))).toEqual([true, false, false]);
  expect([told('running', 0), told('done', 7, 99), told('failed', 7, 99)].map((event) => is_new_to(['done'], event))).toEqual([false, true, false]);
});
test('a list is read again when an upload or a private run in it finishes', () => {
  const done = { ...job('a', 7, 99), state: 'done' as const }, running = { job: 'a', run: 1, state: 'running' as const };
  const listed = [{ ...running, uploaded: true }, { ...running, private: true }, running, { ...done, uploaded: true }, { ...running, job: 'b', uploaded: true }];
  expect(listed.map((one) => ends_without_result_event([one], done))).toEqual([true, true, false, false, false]);
});
test('scores come to the row of their run, and no row comes with them', () => {
  const list = { items: [job('a'), job('b')] }, scores = [{ task: 't' }] as Schemas['Score'][];
  const told = (id: string) => ({ revision: 2, job: { job: id, run: 1, model: 'm', tasks: ['t'] }, scores });
  expect(with_scores(list, told('b')).items.map((one) => one.scores)).toEqual([undefined, scores]);
  expect(with_scores(list, told('c'))).toEqual(list);
});

test('an event of another run’s items changes nothing', () => {
  const marks = { job: 'a', run: 1, task: 't', marks: '000', event: 'b.1' }, event = { job: 'a', run: 1, task: 't', numbers: [1], marks: 'Q' };
  expect(with_marks_event(marks, event).marks).toBe('0Q0');
  for (const other of [{ job: 'b' }, { run: 2 }, { task: 'u' }]) expect(with_marks_event(marks, { ...event, ...other })).toBe(marks);
});
test('that the map is stale says nothing of all else', () => {
  expect([['map'], [], ['pool'], ['map', 'pool']].map((topics) => is_of_map({ topics }))).toEqual([true, false, false, false]);
});
