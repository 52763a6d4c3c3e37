// The data of a report, as src/results/report/report_data.cc writes it, and the search in its answers.
import type { Schemas } from '../lib/api.ts';
import type { PlottedSeries } from '../lib/sweep.ts';
import { without_images } from '../parts/images/images.ts';
import { is_partly_right, type ShownAnswer } from '../parts/items/grades.ts';

type Bounds = Pick<Schemas['Interval'], 'low' | 'high'>;

export interface Run {
  label: string; model: string; commit: string; dtype: string; job: string; run: number; state: string;
  settings: Schemas['RunSettings']; notes: string[];
  metrics: { task: string; metric: string; shots: number; n: number; value: number | null; stderr: number | null }[];
}
export interface Comparison {
  task: string; sentence: string; metric: string; settings_difference: string; by_loglikelihood: boolean;
  difference: number | null; interval: Bounds | null; counts: Schemas['Comparison']['counts'] | null; notes: string[];
}
export type Answer = ShownAnswer & Required<Pick<ShownAnswer, 'text'>> & { has_verdict: boolean };
// `answers` has one for each of its task's `runs`, or null if that run lacks the question.
export interface Question { id: number; question: string; whole: string; choices: string[]; target: string; columns: [string, string][]; has_changed: boolean; answers: (Answer | null)[] }
// `places` are indexes into a task's questions. A field or a tool says itself which of them are wrong or have changed.
export interface Group { column: string; key: string; places: number[]; wrong?: number[]; changed?: number[] }
export interface TaskAnswers { task: string; runs: number[]; total: number; questions: Question[]; groups: Group[]; confusions?: (Schemas['Confusion'] & { places: number[] })[] }
// The answers behind a row of the summary or a cell of the matrix.
export interface Selection extends Pick<Group, 'places' | 'wrong' | 'changed'> { task: TaskAnswers; text: string }
export interface ReportData {
  version: string; gate: string; summary: Schemas['Summary']; runs: Run[]; scores: Schemas['RankedTask'][]; comparisons: Comparison[]; series: PlottedSeries[];
  answers: TaskAnswers[]; images: Record<string, string>; warnings: string[]; left_out: string[];
}

export const kFilters = {
  All: () => true,
  Changed: (question: Question) => question.has_changed,
  Wrong: (question: Question) => question.answers.some((answer) => answer?.has_verdict && !answer.right && !is_partly_right(answer)),
  'Partly right': (question: Question) => question.answers.some((answer) => answer !== null && is_partly_right(answer)),
  Right: (question: Question) => question.answers.every((answer) => answer === null || (answer.has_verdict && answer.right && !is_partly_right(answer))),
};

export function passes(filter: keyof typeof kFilters, question: Question, place: number, { wrong, changed }: Partial<Group> = {}): boolean {
  if (changed && filter === 'Changed') return changed.includes(place);
  if (wrong && (filter === 'Wrong' || filter === 'Right')) return wrong.includes(place) === (filter === 'Wrong');
  return kFilters[filter](question);
}

export function has_phrase(question: Question, phrase: string): boolean {
  const of_answers = question.answers.flatMap((answer) => (answer ? [answer.text.marked.before + answer.text.marked.answer + answer.text.marked.after, answer.text.thinking ?? ''] : []));
  const texts = [without_images(question.question), without_images(question.whole), question.target, ...question.choices, ...question.columns.map(([, value]) => value), ...of_answers];
  const wanted = phrase.trim().toLowerCase();
  return texts.some((text) => text.toLowerCase().includes(wanted));
}
