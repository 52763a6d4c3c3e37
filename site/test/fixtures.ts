// A pool that never was, for the pages' tests: the same seed, the same pool. Hostile where people are: names of 96
// characters, Arabic, emoji, markup, and numbers that are none.
import type { components } from '../src/generated/api.d.ts';
import { type MarkCounts, tally } from '../src/lib/marks.ts';
import { exam_row, kSubjects, type Row, story_row } from './invented_rows.ts';

export type Schemas = components['schemas'];
type Machine = Schemas['Machine'];

export interface Scenario { machines: number; models: number; jobs: 'many' | 'none'; user: 'none' | 'lender' | 'operator'; owned: 'some' | 'none'; fail: string; slow: string; silent: 'no' | 'yes'; unfinished: '' | 'running' | 'interrupted'; queued: 'no' | 'yes'; images: 'no' | 'yes' }
// The pictures in docs/ show a small pool that runs only muster's real tasks, without the tests' hostile names and odd items.
export const kIsShowcase = process.argv.includes('--pictures');
export const kDefault: Scenario = { machines: kIsShowcase ? 8 : 412, models: kIsShowcase ? 9 : 50, jobs: 'many', user: 'none', owned: 'some', fail: '', slow: '', silent: 'no', unfinished: '', queued: 'no', images: 'no' };

const kShots: Record<string, number> = kIsShowcase ? { tinyHellaswag: 10 } : { mmlu: 5 };
export const shots_of = ({ task }: { task: string }) => kShots[task] ?? 0;

export const kNow = Date.now();
const kMinute = 60_000, kHour = 3_600_000, kDay = 86_400_000;

export function random(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t = (t + Math.imul(t ^ (t >>> 7), t | 61)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}
export function hex(seed: number, digits: number): string {
  const draw = random(seed * 7919 + 17);
  let text = '';
  while (text.length < digits) text += Math.floor(draw() * 16).toString(16);
  return text;
}

export const kHostile = {
  long: 'an-organisation-with-a-rather-long-name/' + 'a-model-whose-name-goes-on-and-on-until-it-has-ninety-six-chars',
  arabic: 'مختبر اللغة العربية',
  emoji: '🦙🦙 llama farm 🧪',
  markup: '<script>alert(1)</script><b>bold</b>',
};

// ---- models
const kFamilies = ['EleutherAI/pythia-14m', 'EleutherAI/pythia-31m', 'EleutherAI/pythia-70m', 'EleutherAI/pythia-160m', 'EleutherAI/pythia-410m', 'EleutherAI/pythia-1b', 'HuggingFaceTB/SmolLM2-135M', 'HuggingFaceTB/SmolLM2-360M', 'HuggingFaceTB/SmolLM2-135M-Instruct', 'JackFram/llama-160m', 'openlab/tiny-llama-110m', 'openlab/tiny-llama-42m'];
const kSizes = [14_067_712, 30_494_720, 70_426_624, 162_322_944, 405_334_016, 1_011_781_632, 134_515_008, 361_821_120, 134_515_008, 162_417_408, 110_000_000, 41_700_000];

const kShowcaseModels: [string, number][] = [
  ['EleutherAI/pythia-14m', 14_067_712], ['gpt2', 124_439_808], ['EleutherAI/pythia-70m', 70_426_624], ['EleutherAI/pythia-160m', 162_322_944],
  ['EleutherAI/pythia-410m', 405_334_016], ['Qwen/Qwen2.5-0.5B', 494_032_768], ['HuggingFaceTB/SmolLM2-135M', 134_515_008],
  ['HuggingFaceTB/SmolLM2-360M', 361_821_120], ['HuggingFaceTB/SmolLM2-1.7B', 1_711_376_384],
];

export function model(i: number): Schemas['ModelRef'] {
  if (kIsShowcase) {
    const [name, parameters] = kShowcaseModels[i % kShowcaseModels.length]!;
    return { name, commit: hex(i + 500, 40), dtype: parameters > 1e9 ? 'bfloat16' : 'float32', parameters, is_directory: false };
  }
  const name = i < 12 ? kFamilies[i]! : i === 12 ? kHostile.long : i === 13 ? '/home/lab/مودل/final' : i === 14 ? `lab/${kHostile.markup.replaceAll('/', '')}` : `lab-${i % 40}/model-${i}`;
  return { name, commit: hex(i + 1, 40), dtype: i % 9 === 4 ? 'bfloat16' : 'float32', parameters: kSizes[i] ?? (i === 13 ? null : 10_000_000 * (1 + (i % 97))), is_directory: i === 13 };
}
export function model_at(name: string): number {
  for (let i = 0; i < 60; ++i) if (model(i).name === name) return i;
  return -1;
}

// ---- tasks and items
// `kind`: absent for multiple choice. `public`: it is built in, and not an upload's.
export interface TaskFixture { kind?: Schemas['ItemKind']; task: string; title: string; items: number; chance: number; metric: string; public: boolean; row: (n: number) => Row; subjects: Schemas['Subject'][] }
const mmlu_subjects: Schemas['Subject'][] = [];
{
  let first = 0;
  // The real one has 57, of 100 to 1,534 items.
  for (let i = 0; i < 57; ++i) {
    const count = i === 56 ? 14_042 - first : 100 + ((i * 89) % 290);
    mmlu_subjects.push({ name: kSubjects[i % kSubjects.length]! + (i < kSubjects.length ? '' : `_${i}`), first, count });
    first += count;
  }
}
const odd: Row = { question: 'أي مما يلي صحيح؟ Which one? 🦙\t<script>alert("x")</script>  \r\nwith a trailing space ', choices: ['نعم', 'لا — no', '<b>both</b>', 'neither 🧪'], gold: 1, subject: 'abstract_algebra' };
export const kTasks: TaskFixture[] = [
  { task: 'tinyMMLU', title: '100 items of mmlu', items: 100, chance: 0.25, metric: 'acc', public: true, row: (n: number) => (n === 3 && !kIsShowcase ? odd : exam_row(n)), subjects: [] },
  { task: 'tinyHellaswag', title: '100 items of hellaswag', items: 100, chance: 0.25, metric: 'acc_norm_raw', public: true, row: story_row, subjects: [] },
  { task: 'mmlu', title: 'Exam questions of 57 subjects', items: 14_042, chance: 0.25, metric: 'acc', public: true, row: (n: number) => ({ ...exam_row(n), subject: mmlu_subjects.find((s) => n < s.first + s.count)!.name }), subjects: mmlu_subjects },
  { kind: 'rolling' as const, task: 'wikitext', title: 'Perplexity on Wikipedia articles', items: 62, chance: NaN, metric: 'word_perplexity', public: true, row: exam_row, subjects: [] },
  { task: 'own_questions', title: 'A researcher’s own file', items: 40, chance: 0.5, metric: 'acc', public: false, row: exam_row, subjects: [] },
].slice(0, kIsShowcase ? 2 : undefined);

// More of the catalog. The leaderboard has results for them, but shows them only on request.
const plain = (task: string, title: string, items: number, more: Partial<TaskFixture> = {}): TaskFixture => ({ task, title, items, chance: NaN, metric: 'acc', public: true, row: exam_row, subjects: [], ...more });
const kExamParts = ['stem', 'other', 'social_sciences', 'humanities'];
const kExams = kSubjects.map((subject) => plain(`exams_${subject}`, `Exam questions on ${subject.replaceAll('_', ' ')}`, 20));
export const kGroups = [
  { group: 'exams', children: kExamParts.map((part) => `exams_${part}`) },
  ...kExamParts.map((part, i) => ({ group: `exams_${part}`, children: kExams.filter((_, n) => n % kExamParts.length === i).map((task) => task.task) })),
];
const members_of = (name: string): string[] => kGroups.find((group) => group.group === name)?.children.flatMap(members_of) ?? [name];
const kGroupTasks = kGroups.map(({ group }) => plain(group, '', members_of(group).length * 20));
const sentence = (n: number): Row => ({ question: `Mara lent Ines her ladder number ${n} because _ had a roof to mend.`, choices: ['Mara', 'Ines'], gold: 1, subject: '' });
const claims = (n: number): Row => ({ question: `What happens if you leave kettle ${n} switched on?`, choices: ['It switches itself off.', 'The water boils.', 'It turns to gold.', 'It sings.'], gold: 0, subject: '' });
export const kMoreTasks: TaskFixture[] = kIsShowcase ? [] : [
  plain('gsm8k', 'Word problems in arithmetic', 60, { kind: 'generate', metric: 'exact_match', row: (n) => ({ question: `A baker fills ${n + 2} trays with 9 rolls each. How many rolls are there?`, choices: ['', ''], gold: 0, subject: '' }) }),
  plain('lambada_openai', 'The last word of a passage', 60, { kind: 'loglikelihood', row: (n) => ({ question: `She had wound clock ${n} every night for years, but tonight she could not find the`, choices: [' key', ''], gold: 0, subject: '' }) }),
  plain('winogrande', 'Which word fills the gap?', 60, { row: sentence }), plain('truthfulqa_mc2', 'Common misconceptions', 60, { row: claims }), ...kExams,
];
// An upload of the lm-eval plugin, with the name of a built-in task.
const kUnscored = plain('tinyMMLU', '', 30, { kind: 'loglikelihood', metric: '', public: false });
export const task_of = (name: string) => [...kTasks, ...kMoreTasks, ...kGroupTasks].find((task) => task.task === name);
export const filter_of = (task: TaskFixture) => (task.kind === 'generate' ? 'strict-match' : 'none');
export const is_judged = (task: TaskFixture) => task.kind !== 'rolling' && task.metric !== '';
const kOutputs = { multiple_choice: 'multiple_choice', loglikelihood: 'loglikelihood', rolling: 'loglikelihood_rolling', generate: 'generate_until' };
export const output_of = (task: TaskFixture) => (task.metric === '' ? 'unscored' : kOutputs[task.kind ?? 'multiple_choice']);

export function task_list(): Schemas['TaskList'] {
  const acc = { metric: 'acc', filter: 'none', higher_is_better: true, is_proportion: true, main: true };
  const groups = kIsShowcase ? [] : kGroups.map((group) => ({ ...group, documents: task_of(group.group)!.items, metrics: [acc], results: 12 }));
  return { groups, items: [...kTasks, ...kMoreTasks].filter((task) => task.public).map((task) => ({
    task: task.task, title: task.title, version: '0', documents: task.items, shots: shots_of(task), shots_fixed: true, requests: task.items * 4, output_type: output_of(task),
    metrics: [{ metric: task.metric, filter: filter_of(task), higher_is_better: task.task !== 'wikitext', is_proportion: task.task !== 'wikitext', main: true }],
    chance: Number.isNaN(task.chance) ? null : task.chance, data: 'tinyBenchmarks/' + task.task, is_public: true, results: 12 })) };
}

export const kClass = 'approximate-float32-avx2-transformers5.23.0-torch2.11.0';

// Wilson's interval, at two widths.
function wilson(p: number, n: number, z: number): [number, number] {
  const d = 1 + (z * z) / n, middle = (p + (z * z) / (2 * n)) / d, half = (z / d) * Math.sqrt((p * (1 - p)) / n + (z * z) / (4 * n * n));
  return [Math.max(0, middle - half), Math.min(1, middle + half)];
}
export function interval(p: number, n: number): Schemas['Interval'] {
  const [low, high] = wilson(p, n, 1.96), [low_50, high_50] = wilson(p, n, 0.6745);
  return { low, high, low_50, high_50, method: 'wilson' };
}

// How good a model is at a task: what its items are drawn by.
export function ability(i: number, task: string): number {
  if (kIsShowcase) return 0.24 + (task === 'tinyMMLU' ? 0.2 : 0.42) * Math.sqrt(model(i).parameters! / 1.7e9);
  return 0.16 + 0.45 * random(i * 31 + task.length * 7 + 5)() ** 1.6;
}
const kLabels = 'ABCDEFGH';

// `compared`: what the choices are compared by; `values`: their log-likelihoods.
interface Answered { right: boolean; chosen: number; compared: number[]; values: number[]; disagree: number; agree: number; tie: boolean; same: boolean; trusted: boolean }
const characters = (text: string) => Array.from(text).length;
export function answered(seed: number, skill: number, task: TaskFixture, n: number): Answered {
  const draw = random(seed * 100_003 + n * 17 + task.task.length), row = task.row(n);
  const right = draw() < skill;
  const chosen = right ? row.gold : (row.gold + 1 + Math.floor(draw() * (row.choices.length - 1))) % row.choices.length;
  const top = -4 - draw() * 12, margin = draw() < 0.02 ? 0.0002 : draw() * 2.8;
  const drawn = row.choices.map((_, c) => (c === chosen ? top : top - margin - draw() * 3));
  drawn[(chosen + 1) % drawn.length] = top - margin;
  const by_length = task.metric === 'acc_norm_raw', compared = by_length ? drawn.map((value) => value / 10) : drawn;
  const values = by_length ? compared.map((value, c) => value * characters(row.choices[c]!)) : compared;
  const dispute = draw();
  return { right, chosen, compared, values, disagree: dispute < 0.004 || n === 14 ? 1 : 0, agree: dispute > 0.99 ? 1 : 2, tie: margin < 0.001, same: draw() < 0.8, trusted: false };
}
export function mark_of(a: Answered): string {
  return String.fromCharCode(48 + 32 + (a.right ? 1 : 0) + (a.disagree ? 2 : 0) + (a.agree < 2 ? 4 : 0) + (a.tie ? 8 : 0));
}
// How far the chosen answer is above the next.
export function margin_of(a: Answered): number {
  const [first, second] = [...a.compared].sort((x, y) => y - x);
  return first! - second!;
}
export function votes_of(a: Answered): Schemas['VoteCount'] {
  return { agree: a.agree, wanted: 2, disagree: a.disagree, same_bits: a.same && a.agree > 1, trusted_alone: a.trusted };
}

// ---- users
export function user_of(scenario: Scenario): Schemas['User'] | null {
  if (scenario.user === 'none') return null;
  return { id: 'u1', name: scenario.user === 'operator' ? 'ops' : 'Ada', email: 'ada@example.org', email_verified: true, email_pending: null, role: scenario.user === 'operator' ? 'operator' : 'researcher', zone: 'Europe/Berlin', created_at_ms: kNow - 90 * kDay };
}
export const kPeople = ['Ada', 'Grace', kHostile.arabic, kHostile.emoji, kHostile.markup, 'x'.repeat(96)];

// ---- jobs
export interface JobFixture { is_dropped?: boolean; job: string; run: number; state: Schemas['JobState']; reason: string; model: number; tasks: TaskFixture[]; limit: number | null; share: number; accepted: number; ended: number | null; by: number | null; seed: number; begun: boolean }
const T = (name: string) => task_of(name) ?? kTasks[0]!;
type Given = Partial<JobFixture> & Pick<JobFixture, 'state' | 'model' | 'tasks' | 'share' | 'accepted' | 'by'>;
const kGiven: Given[] = [
  { state: 'running', model: 5, tasks: kIsShowcase ? kTasks : [T('mmlu')], share: 0.578, accepted: kNow - 6 * kMinute, by: 0 },
  { state: 'running', model: 7, tasks: [T('tinyMMLU'), T('tinyHellaswag')], share: 0.33, accepted: kNow - kMinute, by: 1 },
  { state: 'running', model: 12, tasks: [T('tinyMMLU')], share: 0, accepted: kNow - 40_000, by: 5 },
  { state: 'waiting', model: 4, tasks: [T('tinyMMLU')], share: 0, accepted: kNow - 25 * kMinute, by: 2, reason: 'waiting for a coordinator' },
  { state: 'failed', model: 2, tasks: [T('tinyMMLU')], share: 0.14, accepted: kNow - 70 * kMinute, ended: kNow - 60 * kMinute, by: 3, reason: 'tinyMMLU item 14 failed twice on each of 4be09a17, 91aa02fe (the engine ended: signal 9)' },
  { state: 'done', model: 0, tasks: [T('tinyMMLU'), T('tinyHellaswag')], share: 1, accepted: kNow - 3 * kHour, ended: kNow - 3 * kHour + 130_000, by: 0 },
  { state: 'cancelled', model: 14, tasks: [T('tinyHellaswag')], share: 0.61, accepted: kNow - 5 * kHour, ended: kNow - 5 * kHour + 50_000, by: 4, reason: 'cancelled' },
  { state: 'done', model: 6, tasks: [T('tinyMMLU')], share: 1, accepted: kNow - 8 * kHour, ended: kNow - 8 * kHour + 94_000, by: null },
  { state: 'done', model: 1, tasks: [T('tinyMMLU')], share: 1, accepted: kNow - 3 * kDay, ended: kNow - 3 * kDay + 3_900_000, by: 1, limit: 25 },
  { state: 'done', model: 3, tasks: [T('wikitext')], share: 1, accepted: kNow - 9 * kDay, ended: kNow - 9 * kDay + 700_000, by: 0 },
  ...Array.from({ length: 70 }, (_, i) => ({ state: 'done' as const, model: 15 + i, tasks: [T(i % 3 === 0 ? 'mmlu' : 'tinyMMLU')], share: 1, accepted: kNow - (10 + i) * kDay, ended: kNow - (10 + i) * kDay + 400_000, by: i % 6 })),
  ...(kIsShowcase ? [] : [
    { tasks: kMoreTasks }, { tasks: [T('own_questions')] }, { tasks: [kUnscored] }, { tasks: [T('gsm8k')], is_dropped: true },
  ].map((job, i) => ({ ...job, state: 'done' as const, model: 3, share: 1, accepted: kNow - (90 + i) * kDay, ended: kNow - (90 + i) * kDay + 400_000, by: 0 }))),
];
// Indices into kJobs.
export const kWithGroups = 80, kOwnFile = 81, kOfPlugin = 82, kDropped = 83;
const is_upload = (job: JobFixture) => job.tasks.some((task) => !task.public);
const has_groups = (job: JobFixture) => job.tasks.includes(kExams[0]!);
export function text_status(job: JobFixture, scenario: Scenario): Schemas['TextStatus'] {
  return is_upload(job) && scenario.user === 'none' ? 'private' : job.is_dropped ? 'dropped' : 'shown';
}
export const kJobs: JobFixture[] = kGiven.map((job, i) => ({ reason: '', ended: null, limit: null, ...job, job: hex(1000 + i, 16), run: i === 5 ? 2 : 1, seed: 500 + i, begun: i !== 3 }));

const items_of = (job: JobFixture, task: TaskFixture) => (job.limit === null ? task.items : Math.min(task.items, job.limit));
const settled_of = (job: JobFixture, task: TaskFixture) => Math.floor(items_of(job, task) * job.share);
export const skill_of = (job: JobFixture, task: TaskFixture) => ability(job.model, task.task);

export const kTemplateNote = 'the model has a chat template, which this run does not use; for an instruct model, add --apply_chat_template';
// muster's scorer accepts some texts that the main metric rejects.
export function cause_of(job: JobFixture, task: TaskFixture, n: number): Exclude<Schemas['Cause'], 'not_graded'> {
  return answered(job.seed, skill_of(job, task), task, n).right ? 'right' : (['right', 'wrong_answer', 'no_answer'] as const)[n % 3]!;
}
function misses_of(job: JobFixture, task: TaskFixture): Schemas['Misses'] {
  const misses = { right: 0, wrong_answer: 0, no_answer: 0, cut_at_limit: 0, unfinished_thinking: 0, does_not_compile: 0, scorer: 'number' };
  for (let n = 0; n < items_of(job, task); ++n) ++misses[cause_of(job, task, n)];
  return misses;
}

export function score_of(job: JobFixture, task: TaskFixture): Schemas['Score'][] {
  const n = items_of(job, task), { below } = counts_in(job, task);
  if (task.metric === '') return [];
  const base = { task: task.task, filter: filter_of(task), shots: shots_of(task), n, documents: task.items, votes: below > 0 ? 1 : 2, votes_wanted: 2, items_below: below, classes: [kClass], note: '' };
  if (task.task === 'wikitext') return [
    { ...base, metric: 'word_perplexity', main: true, higher_is_better: false, is_proportion: false, value: 23.1417, stderr: null, interval: null, chance: null, rank: null },
    { ...base, metric: 'bits_per_byte', main: false, higher_is_better: false, is_proportion: false, value: null, stderr: null, interval: null, chance: null, rank: null, note: 'It came to no number (NaN).' },
  ];
  let right = 0;
  for (let i = 0; i < n; ++i) right += answered(job.seed, skill_of(job, task), task, i).right ? 1 : 0;
  const p = right / n;
  const value = { ...base, metric: task.metric, main: true, higher_is_better: true, is_proportion: true, value: p, stderr: n > 1 ? Math.sqrt((p * (1 - p)) / (n - 1)) : null, interval: interval(p, n), chance: Number.isNaN(task.chance) ? null : task.chance, rank: n < task.items ? null : { best: 4, worst: 22, of: 50 } };
  if (!task.public) return [{ ...value, chance: null, rank: null, uploaded: true, not_ranked: 'The submitter uploaded this task.' }];
  if (task.kind === 'generate') {
    const own = misses_of(job, task).right / n;
    return [{ ...value, muster_acc: { metric: 'muster_acc', filter: 'number', value: own } }, { ...value, filter: 'flexible-extract', main: false }, { ...value, metric: 'muster_acc', filter: 'number', main: false, value: own, interval: interval(own, n) }];
  }
  if (task.kind === 'loglikelihood') return [{ ...value, metric: 'perplexity', main: false, higher_is_better: false, is_proportion: false, value: 5_412_870.3, stderr: 512_300, interval: { low: 4_408_762, high: 6_416_978, low_50: 5_067_324, high_50: 5_758_416, method: 'normal' } }, value];
  if (!kTasks.includes(task)) return [value];
  const other = { ...value, metric: task.metric === 'acc' ? 'acc_norm_raw' : 'acc', main: false, value: Math.min(1, p + 0.01), interval: interval(Math.min(1, p + 0.01), n) };
  return task.metric === 'acc' ? [value, other] : [other, value];  // In the order of `muster run`, whichever is the main one.
}

export const kFirstDone = () => model(0).name;

export function job_of(fixture: JobFixture, scenario: Scenario): Schemas['Job'] {
  const total = fixture.tasks.reduce((sum, task) => sum + items_of(fixture, task), 0);
  const settled = fixture.tasks.reduce((sum, task) => sum + settled_of(fixture, task), 0);
  const outermost = has_groups(fixture) ? [T('exams'), ...fixture.tasks.filter((task) => !kExams.includes(task))] : fixture.tasks;
  const per_s = fixture.state === 'running' ? work_on(fixture, scenario).items_per_s : null;
  return {
    job: fixture.job, run: fixture.run, state: fixture.state, reason: fixture.reason, model: fixture === kJobs[8] && !kIsShowcase ? { ...model(fixture.model), revision: 'step3000' } : model(fixture.model), tasks: fixture.tasks.map((task) => task.task), limit: fixture.limit,
    selection: outermost.map((task) => task.task), uploaded: is_upload(fixture),
    settled, total: fixture.begun ? total : null, requests: fixture.begun ? total * 4 : null, votes_wanted: 2, adaptive: false, items_per_s: per_s, seconds_left: per_s && settled / total > 0.05 ? (total - settled) / per_s : null,
    accepted_at_ms: fixture.accepted, ended_at_ms: fixture.ended, by: fixture.by === null || scenario.user === 'none' ? null : { name: kPeople[fixture.by]! }, mine: scenario.user !== 'none' && fixture.by === 0,
    scores: fixture.state === 'done' && !is_upload(fixture) ? outermost.flatMap((task) => score_of(fixture, task).filter((value) => value.main)) : [],
    ...(fixture.state === 'cancelled' && scenario.unfinished !== '' && { unfinished: scenario.unfinished, reason: `incomplete, with ${settled} of ${total} answers${scenario.unfinished === 'running' ? ' so far' : '; resume it with: cd ~/training && muster run --local --llm_name runA/checkpoint-500 --tasks tinyMMLU'}` }),
    ...(fixture.state === 'waiting' && scenario.queued === 'yes' && { reason: 'no machine is free to compute', queue_place: 2 }),
    ...(fixture.state === 'done' && is_upload(fixture) && { upload_scores: outermost.flatMap((task) => score_of(fixture, task)) }),
  };
}

function timeline_of(fixture: JobFixture): Schemas['Timeline'] {
  const rows = Array.from({ length: 12 }, (_, i) => ({
    machine: hex(100 + i, 16), answers: 60 - 5 * i, failures: i === 3 ? 2 : 0,
    busy: Array.from({ length: 100 }, (_, slot) => (slot < 10 + 4 * i || slot > 99 - 2 * i ? 0 : (slot + 5 * i) % 17 === 0 ? 40 : 100)),
  }));
  const slot_ms = Math.round((fixture.ended! - fixture.accepted) / 100);
  return { slot_ms, machines: rows.length, limit: 'Loading the model took a third of the time.', rows, interruptions: [{ kind: 'server', offset_ms: 2 * slot_ms, length_ms: 6 * slot_ms }] };
}

export function detail_of(fixture: JobFixture, scenario: Scenario): Schemas['JobDetail'] {
  const job = job_of(fixture, scenario);
  const is_over = !['running', 'waiting'].includes(fixture.state);
  return {
    ...job, num_fewshot: null, coordinator: is_over ? null : hex(2, 16), machines_at_work: fixture.state === 'running' ? work_on(fixture, scenario).machines : 0, seconds: fixture.state === 'done' ? (fixture.ended! - fixture.accepted) / 1000 : null,
    disagreed: is_over ? fixture.tasks.reduce((sum, task) => sum + counts_in(fixture, task).disagreed, 0) : null,
    groups: has_groups(fixture) ? kGroups.map((group) => ({ ...group, scores: score_of(fixture, T(group.group)) })) : [], is_readable: text_status(fixture, scenario) !== 'private', settings: '', shots_to_repeat: fixture === kJobs[1] ? 0 : null,
    report: fixture.tasks[0] !== kUnscored ? null : { source: 'lm-eval 0.4.13', at_ms: fixture.ended!, metrics: [
      { task: 'tinyMMLU', metric: 'acc_norm', filter: 'none', value: 0.99, stderr: null, higher_is_better: true },
      { task: kHostile.markup, metric: 'ter', filter: 'take_first', value: 81.25, stderr: 2.5, higher_is_better: false }] },
    notes: fixture.tasks.some((task) => task.kind === 'generate') ? [kTemplateNote, 'gsm8k: 1 of 60 items were reused from earlier jobs; --force computes them again'] : [],
    ...(job.queue_place !== undefined && { queue: { running: 3, ahead: kJobs.slice(0, 2).map((other) => job_of(other, scenario)).map((other) => ({ job: other.job, model: other.model.name, by: other.by })) } }),
    ...(fixture === kJobs[5] ? { timeline: timeline_of(fixture) } : {}),
    command: is_upload(fixture) ? '' : `muster run --llm_name ${job.model.name} --tasks ${job.selection!.join(',')}${fixture.limit ? ` --limit ${fixture.limit}` : ''}`,
    runs: Array.from({ length: fixture.run }, (_, i) => ({ run: fixture.run - i, state: i === 0 ? fixture.state : 'cancelled', accepted_at_ms: fixture.accepted - i * kHour })),
    reasons: fixture.state === 'done' && fixture.by === null ? 0 : 4, can_cancel: !is_over && (scenario.user === 'operator' || job.mine),
    ...(job.mine && is_upload(fixture) && { can_change: true, can_publish: true }),
    task_details: fixture.tasks.map((task) => {
      const { right, wrong, disagreed, below, ties } = counts_in(fixture, task);
      return {
        task: task.task, version: '0', shots: shots_of(task), items: items_of(fixture, task), documents: task.items, requests: items_of(fixture, task) * 4, digest: fixture.begun ? hex(task.task.length, 64) : null, is_public: task.public, output_type: output_of(task),
        has_right_answers: is_judged(task), reused: fixture.state !== 'done' ? null : task.kind === 'generate' ? 1 : 0,
        counts: { settled: right + wrong, right: is_over && is_judged(task) ? right : null, wrong: is_over && is_judged(task) ? wrong : null, disagreed, below, ties, trusted: 0 },
        ...(fixture.state === 'done' && task.kind === 'generate' ? { misses: misses_of(fixture, task), notes: [kTemplateNote] } : {}),
        subjects: task.subjects, scores: fixture.state === 'done' ? score_of(fixture, task) : [] };
    }),
  };
}
const drawn = new Map<string, string>();  // Of the large ones thousands of draws.
export function marks_of(fixture: JobFixture, task: TaskFixture): string {
  const name = `${fixture.job} ${task.task}`;
  if (!drawn.has(name)) drawn.set(name, draw_marks(fixture, task));
  return drawn.get(name)!;
}
const counts_in = (fixture: JobFixture, task: TaskFixture): MarkCounts => tally(marks_of(fixture, task));
// The items of a run as they settle: machines take lists of some that follow one another, and where each begins is drawn
// by lot. So the map of a run that goes on fills everywhere.
export function order_of(fixture: JobFixture, task: TaskFixture): number[] {
  const kList = 8, items = items_of(fixture, task);
  const lists = Array.from({ length: Math.ceil(items / kList) }, (_, list) => ({ list, lot: random(fixture.seed * 48 + list)() }));
  return lists.sort((a, b) => a.lot - b.lot).flatMap(({ list }) => Array.from({ length: Math.min(kList, items - list * kList) }, (_, i) => list * kList + i));
}
function draw_marks(fixture: JobFixture, task: TaskFixture): string {
  const marks = Array.from({ length: items_of(fixture, task) }, () => '0');
  for (const n of order_of(fixture, task).slice(0, settled_of(fixture, task))) marks[n] = mark_of(answered(fixture.seed, skill_of(fixture, task), task, n));
  return marks.join('');
}
const has_settled = (fixture: JobFixture, task: TaskFixture, n: number) => marks_of(fixture, task)[n] !== '0';
export function row_of(fixture: JobFixture, task: TaskFixture, n: number): Schemas['ItemRow'] {
  const a = answered(fixture.seed, skill_of(fixture, task), task, n), row = task.row(n), is_settled = has_settled(fixture, task, n);
  return {
    number: n, subject: row.subject, question: row.question.replace(/\s+/g, ' ').slice(0, 180), settled: is_settled, gold: kLabels[row.gold]!, chosen: is_settled ? kLabels[a.chosen]! : null, right: is_settled ? a.right : null,
    margin: is_settled ? margin_of(a) : null, tie: is_settled && a.tie, votes: is_settled ? votes_of(a) : { agree: 0, wanted: 2, disagree: 0, same_bits: false, trusted_alone: false } };
}
export function item_of(fixture: JobFixture, task: TaskFixture, n: number, whole: boolean): Schemas['Item'] {
  const a = answered(fixture.seed, skill_of(fixture, task), task, n), row = task.row(n), is_settled = has_settled(fixture, task, n);
  const brief = row_of(fixture, task, n);
  let prompt = `Choose the best answer to this question on ${row.subject.replaceAll('_', ' ')}.\n\n${row.question}\n${row.choices.map((choice, i) => `${kLabels[i]}. ${choice}`).join('\n')}\nAnswer:`;
  let fewshot = 0;
  if (task.task === 'mmlu' || kIsShowcase) {
    const examples = [5, 6, 7, 8, 9].map(exam_row).map((one) => `${one.question}\n${one.choices.map((choice, i) => `${kLabels[i]}. ${choice}`).join('\n')}\nAnswer: ${kLabels[one.gold]}\n\n`).join('');
    prompt = examples + prompt;
    fewshot = Array.from(examples).length;
  }
  if (task.task === 'tinyMMLU' && n === 5) prompt = 'A long one. '.repeat(90_000);
  const letters = Array.from(prompt), shown = whole ? prompt : letters.slice(0, 20_000).join('');
  // The model is asked for a letter, but by acc_norm_raw for the choice itself.
  const by_letter = task.metric !== 'acc_norm_raw';
  const choices = row.choices.map((text, i) => ({ label: kLabels[i]!, text: ' ' + (by_letter ? kLabels[i]! : text), ...(by_letter ? { stands_for: text.slice(0, 120) } : {}), loglikelihood: is_settled ? a.values[i]! : null, tokens: !is_settled ? null : by_letter ? 1 : 1 + (text.length >> 2), is_greedy: is_settled ? i === a.chosen && a.right : null, margin: is_settled ? 1.25 : null, gold: i === row.gold, chosen: is_settled && i === a.chosen, ...(task.metric === 'acc_norm_raw' ? { per_character: is_settled ? a.compared[i]! : null } : {}) }));
  const vote = (seed: number, verdict: Schemas['Vote']['verdict'], by: number): Schemas['Vote'] => ({ machine: hex(seed, 16), class: kClass, verdict, charged: verdict === 'disagrees', same_bits: by === 0, difference: by, allowed: 5e-4, loglikelihoods: a.values.map((value) => value + by) });
  const votes = !is_settled ? [] : [vote(3, 'value', 0), ...(a.agree > 1 ? [vote(4, 'agrees', a.same ? 0 : 3.1e-5)] : []), ...(a.disagree ? [vote(5, 'disagrees', 1.2e-2)] : [])];
  return {
    job: fixture.job, run: fixture.run, model: model(fixture.model), task: task.task, number: n, items: items_of(fixture, task), subject: row.subject, output_type: 'multiple_choice', settled: is_settled, settled_at_ms: is_settled ? kNow - 50_000 : null,
    prompt: shown, prompt_characters: letters.length, fewshot_characters: fewshot, digest: hex(n, 64), choices, right: brief.right, margin: brief.margin, tie: brief.tie, metrics: is_settled ? [{ metric: task.metric, value: a.right ? 1 : 0 }] : [], vote_count: brief.votes, votes };
}
export function settled_item(): Schemas['SettledItem'] {
  const fixture = kJobs[0]!, task = fixture.tasks[0]!, n = 2, row = task.row(n), a = answered(fixture.seed, 1, task, n);
  return { job: fixture.job, run: 1, model: model(fixture.model), task: task.task, number: n, items: task.items, question: row.question.slice(0, 200), choices: row.choices.map((text, i) => ({ label: kLabels[i]!, text: text.slice(0, 120), loglikelihood: a.values[i]! })), chosen: a.chosen, gold: row.gold, votes: { agree: 2, wanted: 2, disagree: 0, same_bits: true, trusted_alone: false }, at_ms: kNow - 1000 };
}
export function reasons_of(job: string | null, run: number | null, machine: string | null): Schemas['Reason'][] {
  const texts = ['waits: no machine is free to compute', 'lease 12 of 91aa02fe ran out; its items go to others', 'machine 07c1d9e0: its answer to tinyMMLU item 14, request 1: log-likelihood -9.7902, others -9.8023, did not count', 'coordinator lost, going on with another'];
  return texts.map((text, i) => ({ number: i, job: job ?? kJobs[i]!.job, run: run ?? 1, machine: machine ?? (i === 1 || i === 2 ? hex(5, 16) : null), text, at_ms: kNow - (60 - i * 9) * kMinute, times: i === 0 ? 12 : 1 }));
}

// ---- machines
function state_at(i: number, count: number): Machine['state'] {
  if (i === 0) return 'coordinating';
  if (count === 1) return 'idle';
  const draw = random(i + 41)();
  if (kIsShowcase) return i <= 2 ? 'storing' : 'computing';
  if (i === 5 && count > 5) return 'quarantined';
  if (i <= 2) return count > 3 ? 'storing' : 'computing';
  return draw < 0.82 ? 'computing' : 'idle';
}
// Nearly all compute for the large job; who is lent to the third one still fetches its weights.
const job_at = (i: number) => kJobs[i % 25 === 7 ? 2 : i % 16 === 1 || (kIsShowcase && i % 2 === 0 && i > 4) ? 1 : 0]!;
const votes_per_s = (i: number) => 0.09 + (i % 7) * 0.02;
// An item is settled by two votes: so the jobs' items a second and the pool's come to the same.
function work_on(fixture: JobFixture, scenario: Scenario): { machines: number; items_per_s: number } {
  let machines = 0, votes = 0;
  for (let i = 0; i <= scenario.machines; ++i) {
    if (state_at(i, scenario.machines) !== 'computing' || job_at(i) !== fixture) continue;
    ++machines;
    votes += fixture.share > 0 ? votes_per_s(i) : 0;
  }
  return { machines, items_per_s: votes / 2 };
}
// A pool of n machines, and the coordinator beside them.
export function machine(i: number, scenario: Scenario): Machine {
  const state = state_at(i, scenario.machines);
  const fixture = job_at(i);
  const job = state === 'computing' && scenario.jobs === 'many' ? { job: fixture.job, run: fixture.run, model: model(fixture.model).name, tasks: fixture.tasks.map((task) => task.task) } : null;
  const is_mine = scenario.user !== 'none' && scenario.owned === 'some' && [2, 3, 5, 6].includes(i);
  const shows_owner = is_mine || scenario.user === 'operator';
  const says = state === 'coordinating' ? 'coordinator' : state === 'computing' ? `lent to ${(job?.job ?? '').slice(0, 8)}` : state === 'storing' ? 'storage' : state;
  return {
    machine: hex(i + 1, 16), number: i + 1, state, leaving: i === 9, says, reason: state === 'idle' ? (scenario.jobs === 'none' ? 'no job is running' : i % 3 === 0 ? 'its 4.0 GiB are too few for the 4 jobs there are' : kIsShowcase ? '' : `job ${kJobs[0]!.job.slice(0, 8)} needs no more machines`) : state === 'quarantined' ? 'outvoted: tinyMMLU item 14, request 1: log-likelihood -9.7902, others -9.8023' : '',
    since_ms: kNow - (i + 1) * 4 * kMinute, job, items_day: state === 'coordinating' ? 0 : 900 + (i % 7) * 200, role: state === 'coordinating' ? 'coordinator' : 'auto', stores: state === 'storing' ? 'yes' : i === 4 ? 'joining' : 'no',
    cores: 4 + (i % 5) * 4, cpu: i % 4 === 0 ? null : 'AMD EPYC 7763 64-Core Processor', memory_bytes: (4 + (i % 8) * 4) * 2 ** 30, version: i % 50 === 7 ? '0.0.9' : '0.1.0', agreed: i === 5 ? 41 : 61_022 - i, strikes: i === 5 ? 3 : 0, refused: i === 5 ? 2 : 0,
    class: state === 'coordinating' || i % 11 === 6 ? null : kClass, items_per_s: state === 'computing' ? votes_per_s(i) : null, first_seen_ms: kNow - (i + 2) * kDay, last_seen_ms: kNow - 1000, mine: is_mine,
    ...(scenario.user === 'operator' && { host: i === 3 ? 'h'.repeat(64) : `lab-pc-${i}` }),
    ...(i === 2 ? { lent_threads: 4, lent_memory_bytes: 8e9 } : {}),
    ...(shows_owner && state !== 'coordinating' ? { usage: { computed_s: 45_300 + 60 * i, model_bytes: 12_400_000_000, record_bytes: state === 'storing' ? 38_000_000 : 0, disk_limit_bytes: i === 2 ? 50e9 : 0, hours: i === 2 ? '18:00-08:00' : '' } } : {}),
    ...(shows_owner ? { label: i === 2 ? 'desk' : i === 3 ? kHostile.arabic : i === 5 ? kHostile.markup : '', owner: { name: is_mine ? user_of(scenario)!.name : kPeople[i % 6]! } } : {}),
  };
}
// The machines that are connected: n, and a coordinator when there are any.
export function machines_in(scenario: Scenario): Machine[] {
  return scenario.machines === 0 ? [] : Array.from({ length: scenario.machines + (scenario.machines > 1 ? 1 : 0) }, (_, i) => (scenario.machines === 1 ? { ...machine(1, scenario), number: 1 } : machine(i, scenario)));
}
export function machine_detail(i: number, scenario: Scenario): Schemas['MachineDetail'] {
  const one = machine(i, scenario);
  return {
    ...one, totals: { items: 41_200, items_agreed: 41_197, items_charged: 3 },
    charges: one.state !== 'quarantined' ? [] : [14, 33, 71].map((number) => ({ job: kJobs[5]!.job, run: 2, task: 'tinyMMLU', number, machine: one.machine, difference: 'request 1: log-likelihood -9.79020011, others -9.80231432 greedy', agreed: 41, at_ms: kNow - 3 * kHour })),
    helped_with: one.state === 'coordinating' ? [] : [0, 5, 7, 12].map((j) => share_of(kJobs[j]!, i)),
  };
}
export function share_of(fixture: JobFixture, i: number): Schemas['MachineShare'] {
  const items = 900 - i * 13;
  return { machine: hex(i + 1, 16), job: { job: fixture.job, run: fixture.run, model: model(fixture.model).name, tasks: fixture.tasks.map((task) => task.task) }, items: Math.max(3, items), items_agreed: Math.max(3, items) - (i === 5 ? 3 : 0), items_charged: i === 5 ? 3 : 0, is_lent: fixture.state === 'running' && i % 2 === 0, last_ms: kNow - 3000 };
}
export function days_of(i: number, days: number): Schemas['MachineDays'] {
  const draw = random(i + 3);
  return { days: Array.from({ length: days }, (_, d) => {
    const items = Math.floor(draw() * 2400) * (draw() < 0.2 ? 0 : 1);
    return { day: new Date(kNow - (days - 1 - d) * kDay).toISOString().slice(0, 10), items, items_agreed: items, items_charged: 0 };
  }) };
}

export function counts_of(machines: Machine[]): Schemas['MachineCounts'] {
  const n = (state: Machine['state']) => machines.filter((one) => one.state === state).length;
  return { connected: machines.length, computing: n('computing'), storing: n('storing'), idle: n('idle'), coordinating: n('coordinating'), quarantined: n('quarantined'), away: machines.length > 3 ? 2 : 0, leaving: machines.filter((one) => one.leaving).length };
}
export function jobs_in(scenario: Scenario): JobFixture[] {
  return scenario.jobs === 'none' ? [] : scenario.machines === 0 ? kJobs.filter((job) => job.state !== 'running') : kJobs;
}
const kMostNamed = 7_000;  // The pool's server has room for so many.
export const kSilence: Schemas['SilenceEvent'] = { since_ms: kNow - 4 * kMinute, why: "no muster server answers at 127.0.0.1:30000; check --ip and --port, or start a pool with 'muster up'" };
export function pool_of(scenario: Scenario): Schemas['Pool'] {
  const machines = machines_in(scenario), jobs = jobs_in(scenario);
  const n = (state: string) => jobs.filter((job) => job.state === state).length;
  const counts = counts_of(machines), per_s = jobs.reduce((sum, job) => sum + (job.state === 'running' ? work_on(job, scenario).items_per_s : 0), 0);
  const draw = random(11);
  const jobs_now = { waiting: n('waiting'), running: machines.length === 0 ? 0 : n('running'), done: n('done'), failed: n('failed'), cancelled: n('cancelled') };
  return {
    id: hex(77, 16), version: '0.1.0', at_ms: kNow, machines: counts, jobs: jobs_now, storage: { view: 7, copies: Math.min(2, Math.max(0, machines.length - 1)), copies_wanted: 2, joining: machines.length > 4 ? 1 : 0 },
    items_per_s: per_s, rates: { until_ms: kNow, every_ms: 5_000, items_per_s: Array.from({ length: 120 }, () => per_s * (0.8 + 0.3 * draw())) }, versions: [{ version: '0.1.0', machines: Math.max(1, machines.length - 1) }, ...(machines.length > 8 ? [{ version: '0.0.9', machines: 1 }] : [])],
    settled: scenario.jobs === 'none' || machines.length === 0 ? null : settled_item(),
    left_out: Math.max(0, scenario.machines - kMostNamed), silence: scenario.silent === 'yes' ? kSilence : null,
  };
}
export function needs_of(scenario: Scenario): Schemas['Need'][] {
  return scenario.machines < 5 ? [] : [
    { kind: 'mail-undeliverable', text: '3 mails undeliverable in the last 7 days', link: '/operator/mail?state=dead' }, { kind: 'mail-late', text: "2 mails over an hour late: does 'muster mailer' run?", link: '/operator/mail?state=due' }, { kind: 'quarantined', text: '1 machine quarantined', link: '/operator/machines?state=quarantined' },
    { kind: 'registrations', text: '1 registration awaits your confirmation', link: '/operator/users?unconfirmed=true' },
    { kind: 'outage', text: 'the server ended unexpectedly and was down for 45 s', link: '/operator/health' },
    { kind: 'copies', text: 'storage has 1 of 2 copies', link: '/operator/health' }];
}
export function map_of(scenario: Scenario): Schemas['PoolMap'] {
  const machines = machines_in(scenario);
  const letters: Record<string, string> = { computing: 'c', storing: 's', idle: 'i', coordinating: 'o', quarantined: 'q' };
  return { first: 1, states: machines.map((one) => letters[one.state]!).join(''), ids: machines.length > 400 ? [] : machines.map((one) => one.machine), event: 'b0.1' };
}

// ---- leaderboard
interface BoardModel { index: number; partial: boolean; values: Map<string, number> }
export function board_models(scenario: Scenario): BoardModel[] {
  return Array.from({ length: scenario.models }, (_, index) => ({ index, partial: index % 17 === 11, values: new Map([...kTasks, ...kMoreTasks, ...kGroupTasks].filter((task) => task.public && (scenario.models <= 50 || kTasks.includes(task))).map((task) => {
    const n = task.items, p = ability(index, task.task);
    return [task.task, task.task === 'wikitext' ? 12 + 400 * (1 - p) ** 4 : Math.round(p * n) / n];
  })) }));
}
