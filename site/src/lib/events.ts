// What the stream tells, taken into what a page has of it. While a page is new, events of the one before may still come:
// what is about something else changes nothing.
import type { Schemas } from './api.ts';
import { with_changes } from './marks.ts';
import { run_word } from './words.ts';

type Shared = Pick<Schemas['Job'], 'job' | 'run' | 'state' | 'reason' | 'settled' | 'total' | 'items_per_s' | 'seconds_left' | 'ended_at_ms' | 'activity' | 'queue_place'>;

export function with_event<T extends Shared>(job: T, event: Schemas['JobEvent']): T {
  if (job.job !== event.job || job.run !== event.run) return job;
  const { state, reason, settled, total, items_per_s, seconds_left, ended_at_ms, activity, queue_place, machines_at_work } = event;
  const rest = 'machines_at_work' in job ? { machines_at_work } : {};
  return { ...job, state, reason, settled, total, items_per_s, seconds_left, ended_at_ms, activity, queue_place, ...rest };
}

export function with_job_event<T extends { items: Schemas['Job'][] }>(page: T, event: Schemas['JobEvent']): T {
  return { ...page, items: page.items.map((job) => with_event(job, event)) };
}

// Whether a listed run has just finished whose scores no event carries, so that the list must be read again.
export function ends_without_result_event(jobs: Pick<Schemas['Job'], 'job' | 'run' | 'state' | 'uploaded' | 'private'>[], event: Schemas['JobEvent']): boolean {
  return event.state === 'done' && jobs.some((job) => job.job === event.job && job.run === event.run && job.state !== 'done' && (job.uploaded === true || job.private === true));
}

// A run's scores are told once they are kept, after its end.
export function with_scores<T extends { items: Schemas['Job'][] }>(page: T, { job: { job, run }, scores }: Schemas['ResultEvent']): T {
  return { ...page, items: page.items.map((one) => (one.job === job && one.run === run ? { ...one, scores } : one)) };
}

// Whether a run that is not in a list of these states (none: of all) may be new to it: it has just begun, or has just come
// to an end that is listed.
export function is_new_to(states: Schemas['JobState'][], event: Schemas['JobEvent']): boolean {
  if (states.length === 0) return event.settled === 0;
  return states.includes(event.state) && (event.settled === 0 || event.ended_at_ms !== null);
}

// Whether a list of the latest runs that go on, `most` of them, is to be asked for again: one of it is over, or another
// one belongs into it. One that is not in it though it is full may be new, and is asked for once: `told` has those.
export function is_behind(jobs: Schemas['Job'][], event: Schemas['JobEvent'], most: number, told: Set<string>): boolean {
  const run = run_word(event.job, event.run), is_over = event.ended_at_ms !== null;
  if (jobs.some((job) => run_word(job.job, job.run) === run)) return is_over;
  const is_new = event.settled === 0 && !told.has(run);
  told.add(run);
  return !is_over && (is_new || jobs.length < most);
}

export function with_marks_event<T extends Schemas['Marks']>(marks: T, event: Schemas['MarksEvent']): T {
  if (marks.job !== event.job || marks.run !== event.run || marks.task !== event.task) return marks;
  return { ...marks, marks: with_changes(marks.marks, event.numbers, event.marks) };
}

// An event does not say how fast the machine is: what was known is of what it did before.
export function with_own_event<T extends Schemas['Machine']>(machine: T, event: Schemas['MachineEvent'] | Schemas['Machine']): T {
  if (machine.machine !== event.machine) return machine;
  const changed = { ...machine, items_per_s: null, ...event };
  if (event.paused_until_ms === undefined) delete changed.paused_until_ms;
  return changed;
}
export function with_machine_event<T extends { items: Schemas['Machine'][] }>(page: T, event: Schemas['MachineEvent'] | Schemas['Machine']): T {
  return { ...page, items: page.items.map((one) => with_own_event(one, event)) };
}

// Whether a machine that is here belongs into a list that has it not: they are listed by their numbers. `page`: null while
// it is on its way.
export function lacks_machine(page: Schemas['MachinePage'] | null, event: Schemas['MachineEvent'], is_first_page = true): boolean {
  if (page === null) return true;
  const first = page.items[0]?.number ?? 0, last = page.items.at(-1)?.number ?? 0;
  const is_there = page.items.some((one) => one.machine === event.machine);
  const fits = (is_first_page || event.number > first) && (page.next === null || event.number < last);
  return fits && !is_there && event.state !== 'away' && event.state !== 'removed';
}

// Whether so many machines changed at once that they were not told one by one: all else is as it was told.
export function is_of_map({ topics }: Schemas['ResyncEvent']): boolean {
  return topics.length === 1 && topics[0] === 'map';
}

const kRates_ms = 600_000;

// The chart goes on by a value for each interval that has passed. Of a time of which nothing was told nothing was settled;
// after one in which the pool's server was not heard all is read anew (`resync`).
export function with_rate(rates: Schemas['Rates'], event: Pick<Schemas['PoolEvent'], 'at_ms' | 'latest_rate'>): Schemas['Rates'] {
  const { until_ms, every_ms, items_per_s } = rates, most = kRates_ms / every_ms;
  const passed = Math.floor((event.at_ms - until_ms) / every_ms);
  if (passed < 1) return rates;
  const quiet = Array.from({ length: Math.min(passed, most) - 1 }, () => 0);
  return { every_ms, until_ms: until_ms + passed * every_ms, items_per_s: [...items_per_s, ...quiet, event.latest_rate].slice(-most) };
}
