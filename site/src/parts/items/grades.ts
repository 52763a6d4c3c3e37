// Words for the grades of generated texts.
import type { Schemas } from '../../lib/api.ts';

export type Miss = Exclude<Schemas['Cause'], 'right' | 'not_graded'>;

// What ComparedText needs of one run's answer.
export type ShownAnswer = Pick<Schemas['CompareAnswer'], 'right' | 'credit_text'> & {
  text?: Omit<Schemas['ComparedText'], 'tokens' | 'is_shortened'> & { is_shortened?: boolean }; samples?: { count: number; right: number };
};

export const kCauseWords: Record<Schemas['Cause'], string> = {
  right: 'Right', wrong_answer: 'Wrong answer', no_answer: 'No answer found', cut_at_limit: 'Cut at the limit', unfinished_thinking: 'Unfinished thinking', does_not_compile: 'Does not compile', not_graded: 'Not graded',
};
export const kMisses: readonly Miss[] = ['wrong_answer', 'no_answer', 'cut_at_limit', 'unfinished_thinking', 'does_not_compile'];

// The causes that occur in a task, each with its number of texts.
export function causes_in(misses: Schemas['Misses'] | undefined): { value: Miss; text: string; count: number }[] {
  return misses ? kMisses.map((value) => ({ value, text: kCauseWords[value], count: misses[value] })).filter(({ count }) => count > 0) : [];
}

// The metric that decided the causes.
export function grading_metric({ scorer }: { scorer?: string }): string {
  return scorer === undefined ? 'lm-eval’s metric' : `muster_acc, ${scorer}`;
}

// The grade, if it explains the verdict that the page shows. A scorer's grade does not explain lm-eval's.
export function grade_behind(verdict: string, grade: Schemas['Grade'] | undefined): Schemas['Grade'] | undefined {
  return verdict === 'lm_eval' && grade?.scorer !== undefined ? undefined : grade;
}

// It has partial credit, or only some of its samples are right.
export function is_partly_right({ credit_text, samples }: ShownAnswer): boolean {
  return credit_text !== undefined || (samples !== undefined && samples.right > 0 && samples.right < samples.count);
}

// The verdict on a settled item in a few words. Empty if it has none.
export function verdict_words(right: boolean | null, grade?: Schemas['Grade'], credit?: string): string {
  if (credit !== undefined) return `Scored ${credit}`;
  if (grade && grade.cause !== 'right' && grade.cause !== 'wrong_answer') return kCauseWords[grade.cause];
  return right === null ? '' : right ? 'Right' : 'Wrong';
}

// The server cuts an excerpt by bytes. This drops the short word that each cut may have split.
export function whole_words({ before, answer, after }: Schemas['MarkedText']): Schemas['MarkedText'] {
  return { before: before.replace(/^…\S{0,15}\s/, '… '), answer: answer.replace(/\s\S{0,15}…$/, ' …'), after };
}
