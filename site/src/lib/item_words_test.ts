import { expect, test } from 'vitest';
import { verdict } from './item_words.ts';

const choice = (label: string, gold: boolean, chosen: boolean) => ({ label, gold, chosen, text: '', loglikelihood: -12.5, tokens: 1, is_greedy: false, margin: 1 });
const item = { kind: 'multiple_choice' as const, settled: true, right: false as boolean | null, choices: [], metrics: [{ metric: 'acc', value: 0 }] };

test.each([
  [{ settled: false, failure: 'out of memory' }, 'This item failed, so it has no answer.'],
  [{ settled: false }, 'This item is not settled yet.'],
  [{ choices: [choice('A', true, false), choice('B', false, true)] }, 'The model chose B, but the right answer is A.'],
  [{ choices: [choice('A', false, false), choice('B', false, true)] }, 'The model chose B, which is wrong.'],
  [{ choices: [choice('A', true, true), choice('B', false, false)], metrics: [{ metric: 'acc', value: 0.4 }] }, 'The model gives the true choices a probability of 40.0%.'],
  [{ kind: 'generate' as const, right: true }, 'The generated answer matches the target.'],
  [{ kind: 'generate' as const, right: null }, 'This answer has no verdict.'],
  [{ kind: 'loglikelihood' as const }, 'Greedy decoding does not give the expected continuation.'],
  [{ kind: 'rolling' as const, right: null, continuations: [choice('A', false, false)] }, 'The text has a log-likelihood of -12.5000 nats.'],
])('the verdict on %j', (changes, text) => expect(verdict({ ...item, ...changes })).toBe(text));
