// Words for the grades of generated texts.
import type { Schemas } from '../../lib/api.ts';

export type Miss = Exclude<Schemas['Cause'], 'right'>;

export const kCauseWords: Record<Schemas['Cause'], string> = {
  right: 'Correct', wrong_answer: 'Wrong answer', no_answer: 'No answer found', cut_at_limit: 'Cut at the limit', unfinished_thinking: 'Unfinished thinking', does_not_compile: 'Does not compile',
};
export const kMisses: readonly Miss[] = ['wrong_answer', 'no_answer', 'cut_at_limit', 'unfinished_thinking', 'does_not_compile'];

// The causes that occur in a task, each with its number of texts.
export function causes_in(misses: Schemas['Misses'] | undefined): { value: Miss; text: string; count: number }[] {
  return misses ? kMisses.map((value) => ({ value, text: kCauseWords[value], count: misses[value] })).filter(({ count }) => count > 0) : [];
}

// Those causes, after one filter for all of them if there are several.
export function cause_filters(misses: Schemas['Misses'] | undefined): { value: Miss | 'misses'; text: string; count: number }[] {
  const causes = causes_in(misses);
  return causes.length < 2 ? causes : [{ value: 'misses', text: 'Any cause', count: causes.reduce((sum, { count }) => sum + count, 0) }, ...causes];
}

// The metric that decided the causes.
export function grading_metric({ scorer }: { scorer?: string }): string {
  return scorer === undefined ? 'the main metric' : `muster_acc, ${scorer}`;
}

// What a grade adds to the main metric's verdict. Empty if it adds nothing.
export function grade_sentence({ cause, scorer, reason }: Schemas['Grade']): string {
  const words = kCauseWords[cause].toLowerCase();
  if (scorer === undefined) return cause === 'right' ? '' : `Cause: ${words}${reason ? ` (${reason})` : ''}.`;
  const why = reason ? `: ${reason}` : cause === 'right' || cause === 'wrong_answer' ? '' : `: ${words}`;
  return `muster_acc counts it as ${cause === 'right' ? 'correct' : 'wrong'}${why}.`;
}

// Why the two metrics differ on an item. Empty if they agree.
export function disagreement(grade: Schemas['Grade'], right_by_main: boolean | null): string {
  if (grade.scorer === undefined || right_by_main === null || right_by_main === (grade.cause === 'right')) return '';
  return right_by_main
    ? 'The main metric takes whatever its filter matches, as in lm-eval. muster’s scorer looks for the response’s final answer. Each verdict counts only towards its own score.'
    : 'The main metric accepts only the task’s answer format, as in lm-eval. muster’s scorer also finds an answer in another form. Each verdict counts only towards its own score.';
}
