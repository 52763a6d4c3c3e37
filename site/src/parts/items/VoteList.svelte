<script lang="ts">
  // Who said what: machines that agree, and those that do not, with by how much and how much is allowed.
  import type { Schemas } from '../../lib/api.ts';
  import { nats, tiny } from '../../lib/format.ts';
  import { agreement } from '../../lib/words.ts';
  import Pips from './Pips.svelte';
  import Shape from '../display/Shape.svelte';
  import MachineName from '../display/MachineName.svelte';
  let { item }: { item: Schemas['Item'] } = $props();

  function says(vote: Schemas['Vote']): string {
    const allowed = vote.allowed === null ? 'exact match required' : `tolerance ${tiny(vote.allowed)}`;
    switch (vote.verdict) {
      case 'value': return item.kind === 'generate' ? 'supplied the accepted text' : 'supplied the accepted answer';
      case 'agrees': return vote.same_bits ? 'agrees bit for bit' : `agrees (difference ${tiny(vote.difference)}, ${allowed})`;
      case 'disagrees': return `${vote.first_different_token === undefined ? `was outvoted (difference ${tiny(vote.difference)}, ${allowed})` : `was outvoted (its text differs from token ${vote.first_different_token} on)`}${vote.charged ? ' and received a strike' : ''}`;
      case 'late': return 'agrees, but answered too late to count';
    }
  }
  // Where an outvoted answer is furthest from the settled one.
  function worst(vote: Schemas['Vote']): string {
    if (vote.verdict !== 'disagrees') return '';
    let most = -1, at = -1;
    item.choices.forEach((choice, i) => {
      const by = choice.loglikelihood === null || vote.loglikelihoods[i] === undefined ? -1 : Math.abs(choice.loglikelihood - vote.loglikelihoods[i]);
      if (by > most) [most, at] = [by, i];
    });
    return at < 0 ? '' : `. It reported ${nats(vote.loglikelihoods[at]!)} for choice ${item.choices[at]!.label}; the accepted value is ${nats(item.choices[at]!.loglikelihood)}`;
  }
</script>

<section class="card" aria-labelledby="votes-title">
  <h2 id="votes-title" class="row">Votes <span class="count"><span aria-hidden="true"><Pips votes={item.vote_count} bare /></span> {agreement(item.vote_count, '')}</span></h2>
  <ul class="plain-list">
    {#each item.votes as vote (vote.machine + vote.verdict)}
      <li>
        <Shape of={vote.verdict === 'disagrees' ? 'disagreed' : vote.verdict === 'late' ? 'idle' : 'agrees'} />
        <span><a href="/machines/{vote.machine}"><MachineName machine={vote.machine} /></a> {says(vote)}{worst(vote)}.</span>
        <span class="third class">{vote.class}</span>
      </li>
    {/each}
  </ul>
</section>

<style>
  .count { font-size: var(--size-13); font-weight: 400; display: inline-flex; gap: 0.4rem; align-items: center }
  ul { display: flex; flex-direction: column; gap: 0.4rem; font-size: var(--size-13) }
  li { display: grid; grid-template-columns: 1rem minmax(0, 3fr) minmax(0, 2fr); gap: 0.5rem; align-items: baseline }
  @media (max-width: 639px) { li { grid-template-columns: 1rem minmax(0, 1fr) } .class { grid-column: 2 } }
</style>
