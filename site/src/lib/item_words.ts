// Sentences about items of every kind.
import type { Schemas } from './api.ts';
import { nats } from './format.ts';
import { kPercent } from './score_unit.ts';

// Why the text of an item is missing.
export const kNoText: Record<Schemas['TextStatus'], string> = {
  shown: '',
  private: 'This task is not public. The text of an upload is for its submitter and operators, as is that of a run with its own chat template. If the run is yours, sign in, or open the link that “muster run” printed. For gated data, ask an operator.',
  dropped: 'The prompts of this run are no longer stored. Its answers and votes are kept.',
  not_built: 'The prompts of this run have not been built yet.',
  other_release: 'The prompts are not available because another muster release created these items.',
};

type Judged = Pick<Schemas['Item'], 'kind' | 'settled' | 'failure' | 'right' | 'choices' | 'metrics' | 'continuations' | 'scored_by' | 'generation'>;

function about_choices({ choices, right, metrics }: Judged): string {
  const gold = choices.filter((choice) => choice.gold), said = choices.find((choice) => choice.chosen)?.label, mass = metrics[0]?.value ?? null;
  // Only a probability mass has values other than 0 and 1.
  if (mass !== null && (gold.length > 1 || (mass > 0 && mass < 1))) return `The model gives the true choices a probability of ${kPercent.score(mass)}.`;
  if (said === undefined) return `The model’s choice is ${right ? 'right' : 'wrong'}.`;
  if (gold.length !== 1 || right) return `The model chose ${said}, which is ${right ? 'right' : 'wrong'}.`;
  return `The model chose ${said}, but the right answer is ${gold[0]!.label}.`;
}

// A choice's label with its text, unless that only repeats the label.
export function choice_words(label: string | null, text: string | undefined): string | null {
  return label === null || text === undefined || text.trim() === label ? label : `${label}. ${text.trim()}`;
}

const kEndings: Record<Schemas['Ending'], string> = { end_token: 'end token', stop_string: 'stop string', limit: 'token limit' };
// How a generated text ended. Empty if that is not known.
export function ending(text: Pick<Schemas['ItemRow'], 'ending' | 'finished_thinking'>): string {
  return [...(text.ending ? [kEndings[text.ending]] : []), ...(text.finished_thinking === false ? ['still thinking'] : [])].join(', ');
}

// What became of an item, in one sentence.
export function verdict(item: Judged): string {
  if (item.failure !== undefined) return 'This item failed, so it has no answer.';
  if (!item.settled) return 'This item is not settled yet.';
  if (item.kind === 'rolling') return `The text has a log-likelihood of ${nats(item.continuations?.[0]?.loglikelihood ?? null)} nats.`;
  if (item.generation?.finished_thinking === false) return 'The model never finished thinking, so it gave no answer.';
  if (item.scored_by && item.right === null) return item.metrics.length > 0 ? 'This item is settled and scored.' : 'This item is settled. It has no score of its own so far.';
  if (item.scored_by && item.choices.length === 0) return `The answer is ${item.scored_by === 'submitter' ? 'reported' : 'scored'} as ${item.right ? 'right' : 'wrong'}.`;
  if (item.right === null && item.kind === 'generate') return 'This answer has no verdict.';
  if (item.right === null) return 'This item is settled. The pool does not score it.';
  if (item.kind === 'generate') return `The generated answer ${item.right ? 'matches' : 'does not match'} the target.`;
  if (item.kind === 'loglikelihood') return `Greedy decoding ${item.right ? 'gives' : 'does not give'} the expected continuation.`;
  return about_choices(item);
}
