// Sentences and labels that several pages say. The command line's words.
import type { components } from '../generated/api.d.ts';
import { bytes, count, counted, decimal_bytes, in_words, kNone } from './format.ts';

type Schemas = components['schemas'];

// "1–3", "4", and nothing where there is no rank.
export function rank(rank: Schemas['Rank'] | null): string {
  if (rank === null) return kNone;
  return rank.best === rank.worst ? String(rank.best) : `${rank.best}–${rank.worst}`;
}

// "2 of 2", "1 of 2"; "3", where more agree than were wanted.
function agreeing({ agree, wanted }: Schemas['VoteCount']): string {
  return agree > wanted ? String(agree) : `${agree} of ${wanted}`;
}
// The same, or "1, trusted". An item's votes are reported only when it settles, so 0 is no count.
export function votes(votes: Schemas['VoteCount']): string {
  if (votes.agree === 0) return 'unchecked';
  if (votes.reused) return `${votes.agree}, reused`;
  return votes.trusted_alone ? '1, trusted' : agreeing(votes);
}

// "2 of 2 machines agree, bit for bit; 1 disagreed"
export function agreement(votes: Schemas['VoteCount'], machines = ' machines'): string {
  if (votes.reused) return `reused from an earlier job, in which ${counted(votes.agree, 'machine')} agreed`;
  if (votes.trusted_alone) return 'answered by one trusted machine, not cross-checked';
  const how = votes.agree < 2 ? '' : votes.same_bits ? ', bit for bit' : ' within the tolerance';
  const others = votes.disagree === 0 ? '' : `; ${votes.disagree} disagreed`;
  const few = votes.agree < votes.wanted ? '; no other machine was available' : '';
  return `${agreeing(votes)}${machines} ${votes.agree === 1 ? 'agrees' : 'agree'}${how}${others}${few}`;
}

// What the pool does now, in a sentence that is right for none, one and many.
export function pool_sentence(pool: Pick<Schemas['Pool'], 'machines' | 'jobs'>): string {
  const { connected, computing, quarantined, coordinating, away, paused = 0, paused_coordinators = 0, removed = 0 } = pool.machines;
  const { running, waiting } = pool.jobs;
  const machines = connected - coordinating;
  if (machines === 0) return away > 0 ? 'No machines are online.' : removed > 0 ? 'Every machine has been removed.' : 'No machines have joined yet.';
  if (paused_coordinators > 0 && paused_coordinators === coordinating && running === 0) return 'The coordinator is paused, so no job can start.';
  // A job waits until the machines that it was lent have its model.
  const served = running > 0 ? running : computing > 0 ? waiting : 0;
  if (served === 0) {
    const are = (number: number) => `${in_words(number, 'machine')} ${number === 1 ? 'is' : 'are'}`, ready = machines - paused - quarantined;
    if (machines === quarantined) return capital(`${are(machines)} online but quarantined.`);
    if (ready === 0) return capital(`${are(paused)} paused, and none is available.`);
    if (waiting > 0) return capital(`${are(ready)} online and ${in_words(waiting, 'job')} ${waiting === 1 ? 'is' : 'are'} waiting.`);
    return capital(`${are(ready)} waiting for a job${paused > 0 ? `, and ${are(paused)} paused` : ''}.`);
  }
  const jobs = in_words(served, 'job');
  const busy = computing === 0 ? machines - paused : computing, one = busy === 1;
  const who = capital(in_words(busy, 'machine'));
  return `${who} ${one ? 'is' : 'are'} ${running > 0 ? 'running' : 'preparing'} ${jobs}.`;
}

// Of very many jobs.
export function left_out_sentence(left_out: number): string {
  return `${capital(in_words(left_out, 'more job'))} ${left_out === 1 ? 'is' : 'are'} not listed.`;
}

// An item settles every few seconds, or none does for weeks.
const kJust_ms = 600_000;
export function settled_title(at_ms: number, now_ms: number): string {
  return now_ms - at_ms < kJust_ms ? 'Just settled' : 'Last settled';
}

export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

// "8,120 of 14,042 items"
export function progress(settled: number, total: number | null): string {
  return total === null ? 'Preparing the run' : `${count(settled)} of ${counted(total, 'item')}`;
}

// Whether its task's main metric compares choices by their length, so that the likeliest need not be the chosen one.
export function is_by_length(item: Pick<Schemas['Item'], 'choices'>): boolean {
  return item.choices.some((choice) => choice.per_character !== undefined);
}

export const kOverlapMetric = 'muster_chrf';
// The metrics of a user's own file that stand beside its score.
export const kFurtherMetrics = new Map([['muster_macro_f1', 'macro F1'], ['muster_valid_json', 'valid JSON'], ['muster_set_f1', 'set F1']]);

// lm-eval's name of a metric, as `muster run` prints it, and its filter.
export function metric(name: string, filter = 'none'): string {
  return (kFurtherMetrics.get(name) ?? name.replace(/_raw$/, ' (raw)')) + (filter === 'none' ? '' : `, ${filter}`);
}
export function is_overlap(of: { metric: string }): boolean {
  return of.metric.startsWith(kOverlapMetric);
}
// Whether it is muster_acc or muster_chrf, or derives from one.
export function is_of_scorer(of: { metric: string }): boolean {
  return of.metric.startsWith('muster_acc') || is_overlap(of);
}
type ColumnName = Pick<Schemas['Column'], 'metric' | 'shots' | 'settings'> & { filter?: string };
// What a score is of, beside its task: "acc, 5-shot".
export function metric_and_shots(of: ColumnName): string {
  return metric(of.metric, of.filter) + (of.shots > 0 ? `, ${of.shots}-shot` : '');
}
// The leaderboard, by the column that a score is in.
export function board_path({ task, metric, filter = 'none', shots, settings }: ColumnName & { task: string }): string {
  return `/leaderboard?${new URLSearchParams({ task, metric, ...(filter === 'none' ? {} : { filter }), shots: String(shots), ...(settings && { settings: settings.id }) })}`;
}

// Where a model's page is. A commit is asked for by its first digits.
export function model_path(model: Pick<Schemas['ModelRef'], 'name' | 'commit' | 'is_directory'>, with_commit = false): string {
  if (model.is_directory) return `/models/dir/${model.commit}`;
  const [organisation, name] = model.name.includes('/') ? split_once(model.name, '/') : ['-', model.name];
  const path = `/models/${encodeURIComponent(organisation)}/${encodeURIComponent(name)}`;
  return with_commit ? `${path}@${model.commit.slice(0, 12)}` : path;
}
export function split_once(text: string, by: string): [string, string] {
  const at = text.indexOf(by);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + by.length)];
}

export function run_path(job: string, run: number): string {
  return `/jobs/${job}/${run}`;
}
export function item_path(job: string, run: number, task: string, number: number): string {
  return `/jobs/${job}/${run}/items/${encodeURIComponent(task)}/${number}`;
}
// A run as the API's parameters name it.
export function run_word(job: string, run: number): string {
  return `${job}.${run}`;
}

// Why a job is in its state, behind the word for that. Some reasons begin with that word.
export function because(job: Pick<Schemas['Job'], 'state' | 'reason'>): string {
  if (job.reason === '' || job.reason === job.state) return '';
  return job.reason.startsWith(job.state + ' ') ? job.reason.slice(job.state.length) : `: ${job.reason}`;
}

// What becomes of a request that was there before: its run is found, unless that came to nothing.
export function same_run_sentence({ state }: Pick<Schemas['Job'], 'state'>, day: string): string {
  if (state === 'failed') return `An identical job failed on ${day}. Submitting starts a new run.`;
  if (state === 'cancelled') return `An identical job from ${day} was cancelled. Submitting starts a new run.`;
  if (state === 'done') return `An identical job ran on ${day}. Submitting opens that run, unless it lacks votes.`;
  return `An identical job was submitted on ${day}. Submitting opens that run.`;
}

const kWithoutJob: Record<Schemas['MachineState'], string> = {
  computing: 'working on a job', storing: 'holding job records', idle: 'waiting for work', coordinating: 'scheduling jobs',
  paused: 'taking no work', quarantined: 'excluded from jobs', away: 'not connected', removed: 'no longer in the pool',
};
// What a machine does that answers no job, or why it does not.
export function without_job(machine: Pick<Schemas['Machine'], 'state' | 'reason' | 'paused'>): string {
  const does = kWithoutJob[machine.paused && machine.state === 'coordinating' ? 'paused' : machine.state];
  if (machine.reason === '') return does;
  return machine.state === 'storing' ? `${does}; ${machine.reason}` : machine.reason;
}

// ", limit 10" or ", subset 200". Empty for a job that runs its tasks whole.
export function part_asked({ limit, subset }: Pick<Schemas['Job'], 'limit' | 'subset'>): string {
  return subset ? `, subset ${subset}` : limit === null ? '' : `, limit ${limit}`;
}

// Of a partial run: "200 random of 14,042" or "first 200 of 14,042".
export function part_scored({ n, documents, subset }: { n: number; documents: number; subset?: boolean }): string {
  return `${subset ? `${count(n)} random` : `first ${count(n)}`} of ${count(documents)}`;
}

// What a machine lends: "8 cores, 15.6 GiB", or with its owner's limits "1 thread, 4.0 GB". Empty if it is unknown.
export function hardware(machine: Pick<Schemas['Machine'], 'cores' | 'memory_bytes' | 'lent_threads' | 'lent_memory_bytes' | 'gpu_memory_bytes'>): string {
  const { cores, memory_bytes, lent_threads, lent_memory_bytes, gpu_memory_bytes } = machine;
  const is_limited = lent_memory_bytes !== undefined && lent_memory_bytes < (memory_bytes ?? Infinity);
  const parts = [
    lent_threads !== undefined ? counted(lent_threads, 'thread') : cores == null ? '' : counted(cores, 'core'),
    is_limited ? decimal_bytes(lent_memory_bytes) : memory_bytes == null ? '' : bytes(memory_bytes),
    gpu_memory_bytes === undefined ? '' : `GPU ${bytes(gpu_memory_bytes)}`,
  ];
  return parts.filter((part) => part !== '').join(', ');
}

// The label of a machine's state. The API's "away" is shown as "offline". A machine that is "storing" has no job.
export function machine_state(state: Schemas['MachineState']): string {
  return state === 'away' ? 'offline' : state === 'storing' ? 'idle, storing' : state;
}

// The same, with what the state does not say.
export function machine_standing({ state, leaving, paused }: Pick<Schemas['Machine'], 'state' | 'leaving' | 'paused'>): string {
  return machine_state(state) + (state === 'removed' ? '' : leaving ? ', leaving' : paused && state !== 'paused' ? ', paused' : '');
}

// The label of a token's state. Those who joined with a spent or expired one keep their access.
export function token_state({ state, gives_access, suspended }: Pick<Schemas['JoinToken'], 'state' | 'gives_access' | 'suspended'>): string {
  if (suspended && gives_access) return 'suspended';
  return state === 'open' ? 'active' : gives_access ? 'in use' : state;
}

export const kJobWords: Record<Schemas['JobState'], string> = {
  waiting: 'waiting', running: 'running', done: 'done', failed: 'failed', cancelled: 'cancelled',
};
