import { expect, test } from 'vitest';
import { chosen_states, state_choices } from './state_filter.ts';

test('all machines include the offline ones, and storage nodes without a job are idle', () => {
  const choices = state_choices({ connected: 3, computing: 0, storing: 2, idle: 0, coordinating: 1, quarantined: 0, away: 1, leaving: 0 });
  expect(Object.fromEntries(choices.map((one) => [one.text, one.count]))).toMatchObject({ All: 4, Idle: 2, Offline: 1 });
  expect(chosen_states(new URLSearchParams('state=storing,idle,odd'))).toEqual(['idle', 'storing']);
});
