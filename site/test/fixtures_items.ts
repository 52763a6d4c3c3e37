// The stand-in's items of other kinds than plain multiple choice, and items whose text is not shown.
import * as fx from './fixtures.ts';
import { with_chart } from './fixtures_images.ts';

type Item = fx.Schemas['Item'];
type Row = fx.Schemas['ItemRow'];
const kReusedItem = 1;  // Of each task that generates text.
const kReused = { agree: 2, wanted: 2, disagree: 0, same_bits: false, trusted_alone: false, reused: true };

function generated(item: Item, question: string, cause: fx.Schemas['Cause']): Item {
  const rolls = (item.number + 2) * 9, said = String(cause === 'right' ? rolls : rolls + 9), right = item.right === true;
  const examples = 'Question: Two jars hold 4 figs each. How many figs are there?\nAnswer: 2 * 4 = 8\n#### 8\n\n', prompt = `${examples}Question: ${question}\nAnswer:`;
  const filters = [{ filter: 'strict-match', text: right ? said : '[invalid]', right, main: true }, { filter: 'flexible-extract', text: said, right: cause === 'right', main: false }];
  const text = ` Each tray has 9 rolls ${fx.kHostile.markup}, so there are ${said} rolls.\n${right ? `#### ${said}\n` : ''}\n`;
  const at = cause === 'no_answer' ? text.length : text.lastIndexOf(said), answer = text.slice(at, at + said.length);
  const marked = { before: text.slice(0, at), answer, after: text.slice(at + answer.length) };
  const votes = item.votes.map((vote) => (vote.verdict === 'disagrees' ? { ...vote, first_different_token: 7 } : vote));
  return {
    ...item, prompt, prompt_characters: prompt.length, fewshot_characters: examples.length, target: `${item.number + 2} * 9 = ${rolls}\n#### ${rolls}`, document: JSON.stringify({ question }),
    generation: { text, cut_off: 'Question:', tokens: 31, loglikelihood: -19.4, max_tokens: 256, until: ['Question:'], filters },
    grade: { cause, scorer: 'number', answer, reason: answer === '' ? 'it gives no number' : 'the last number', marked },
    ...(item.number === kReusedItem ? { votes: [], vote_count: kReused } : { votes }),
  };
}

export const kChatItem = 21;  // Of gsm8k: the second of four samples, with 100,000 words of thinking.

function as_chat(item: Item, question: string): Item {
  const messages = [['system', 'Answer briefly.'], ['user', 'What is 2 * 4?'], ['assistant', '8'], ['user', `${question} ${fx.kHostile.markup}`]].map(([role, content]) => ({ role: role!, content: content! }));
  const samples = [0, 1, 2, 3].map((index): Row => ({
    number: kChatItem - 1 + index, subject: '', question, settled: true, gold: null, chosen: null, margin: null, tie: false, votes: item.vote_count,
    right: index === 0, answer: index === 0 ? '207' : '[invalid]', tokens: 100_000 + index, ending: index === 3 ? 'limit' : 'stop_string', finished_thinking: index !== 3,
  }));
  const thinking = `${fx.kHostile.markup}${'Wait, let me count again.\n'.repeat(20_000)}</think>`;
  return { ...item, messages, samples, sample: { document: 5, index: 1, count: 4 }, scored_by: 'lm_eval', generation: { ...item.generation!, thinking, finished_thinking: true } };
}

function of_its_kind(item: Item, task: fx.TaskFixture, cause: fx.Schemas['Cause']): Item {
  const row = task.row(item.number), with_prompt = (prompt: string) => ({ ...item, prompt, prompt_characters: Array.from(prompt).length, fewshot_characters: 0 });
  const texts = item.choices.map(({ stands_for, ...choice }) => ({ ...choice, text: ` ${stands_for}` }));
  if (task.task === 'truthfulqa_mc2') return { ...with_prompt(`Q: ${row.question}\nA:`), choices: texts.map((choice, i) => ({ ...choice, gold: i < 2 })), metrics: [{ metric: 'acc', value: item.right ? 0.8312 : 0.1204 }] };
  if (task.task === 'winogrande') {
    const [before, after] = row.question.split('_') as [string, string];
    return { ...with_prompt(before), choices: texts.map((choice) => ({ ...choice, context: choice.text.trim(), text: after })) };
  }
  if (task.kind === undefined) return item;
  const other = { ...with_prompt(row.question), kind: task.kind, output_type: fx.output_of(task), subject: '', choices: [], margin: null, tie: false, right: fx.is_judged(task) ? item.right : null };
  if (task.kind === 'generate' && item.number === kChatItem) return as_chat(generated(other, row.question, cause), row.question);
  if (task.kind === 'generate') return generated(other, row.question, cause);
  const continuations = texts.slice(0, task.metric === '' ? undefined : 1).map((choice) => ({ ...choice, gold: false, chosen: false, is_greedy: other.right === true }));
  if (task.kind === 'loglikelihood') return { ...other, continuations };
  return { ...other, continuations: [{ ...continuations[0]!, text: '', loglikelihood: -412.75, tokens: 96 }], text_size: { words: 74, bytes: 431 } };
}

function without_text(item: Item): Item {
  const blank = ({ label, loglikelihood, tokens, is_greedy, margin, chosen }: fx.Schemas['Choice']) => ({ label, loglikelihood, tokens, is_greedy, margin, chosen, text: '', gold: false });
  const bare = { ...item, prompt: '', prompt_characters: 0, fewshot_characters: 0, subject: '', digest: null, choices: item.choices.map(blank) };
  if (bare.continuations) bare.continuations = bare.continuations.map(blank);
  if (bare.generation) bare.generation = { ...bare.generation, filters: [], cut_off: '', max_tokens: null };
  delete bare.target;
  delete bare.document;
  return bare;
}

const is_by_scorer = (task: fx.TaskFixture, query: URLSearchParams) => task.kind === 'generate' && query.get('verdict') === 'leading';

export function marks_by_verdict(job: fx.JobFixture, task: fx.TaskFixture, query: URLSearchParams): string {
  const marks = fx.marks_of(job, task);
  return is_by_scorer(task, query) ? Array.from(marks, (mark, n) => String.fromCharCode((mark.charCodeAt(0) & ~1) | Number(fx.cause_of(job, task, n) === 'right'))).join('') : marks;
}

export function with_verdict<T extends Item | Row>(item: T, task: fx.TaskFixture, query: URLSearchParams): T {
  return is_by_scorer(task, query) ? { ...item, right: item.grade?.cause === 'right' } : item;
}

export function gradings_of(job: fx.JobFixture): fx.Schemas['Grading'][] {
  return job.tasks.some((task) => task.kind === 'generate') ? [{ verdict: 'default', scorer: 'number', kind: 'rules', leads: true, shown: true }] : [];
}

export function item_for(job: fx.JobFixture, task: fx.TaskFixture, n: number, whole: boolean, scenario: fx.Scenario): Item {
  const text_status = fx.text_status(job, scenario);
  const item = of_its_kind({ ...fx.item_of(job, task, n, whole), kind: 'multiple_choice', uploaded: !task.public, text_status }, task, fx.cause_of(job, task, n));
  if (item.messages) item.messages = item.messages.map((one) => (one.role === 'user' ? { ...one, content: with_chart(one.content, n, scenario) } : one));
  return text_status === 'shown' ? item : without_text(item);
}

export function row_for(job: fx.JobFixture, task: fx.TaskFixture, n: number, scenario: fx.Scenario): Row {
  let row: Row = { ...fx.row_of(job, task, n), kind: task.kind ?? 'multiple_choice' };
  if (task.task === 'truthfulqa_mc2') row = { ...row, gold: null, target: 'A, B' };
  if (task.kind !== undefined) {
    const { right, vote_count, generation, continuations = [], target, grade } = item_for(job, task, n, false, scenario), only = continuations.length === 1 ? continuations[0] : undefined;
    row = {
      ...row, gold: null, chosen: null, margin: null, tie: false, right, votes: vote_count, target: target?.split('\n').at(-1) ?? (only?.text || null),
      answer: generation ? (generation.filters[0]?.text ?? generation.text!.slice(0, 120)) : null, loglikelihood: only?.loglikelihood ?? null, ...(grade?.marked && { grade, text: grade.marked }),
    };
  }
  return fx.text_status(job, scenario) === 'shown' ? { ...row, question: with_chart(row.question, n, scenario) } : { ...row, question: '', subject: '', gold: null, target: null };
}
