<script lang="ts">
  // The answers to an item whose requests are not ranked: continuations, or one whole text.
  import type { Schemas } from '../../lib/api.ts';
  import { count, kNone, nats } from '../../lib/format.ts';
  import { kOwnUnit } from '../../lib/score_unit.ts';
  import Definition from '../display/Definition.svelte';
  let { item }: { item: Schemas['Item'] } = $props();

  const requests = $derived(item.continuations ?? []);
  const figures = $derived.by(() => {
    const { loglikelihood = null, tokens = null } = requests[0] ?? {}, size = item.text_size;
    const of_answer = [['Log-likelihood (nats)', nats(loglikelihood)], ['Tokens', tokens === null ? kNone : count(tokens)]];
    if (!size || loglikelihood === null) return of_answer;
    return [
      ...of_answer, ['Words', count(size.words)], ['Bytes', count(size.bytes)], ['Word perplexity', kOwnUnit.score(Math.exp(-loglikelihood / size.words))],
      ['Byte perplexity', kOwnUnit.score(Math.exp(-loglikelihood / size.bytes))], ['Bits per byte', kOwnUnit.score(-loglikelihood / size.bytes / Math.LN2)],
    ];
  });
</script>

<section class="card" aria-labelledby="continuations-title">
  {#if item.kind === 'rolling'}
    <h2 id="continuations-title">Likelihood of this text</h2>
    <dl>{#each figures as [name, value] (name)}<div><dt class="second small-text">{name}</dt><dd class="strong">{value}</dd></div>{/each}</dl>
    {#if item.text_size && item.task === 'wikitext' && !item.uploaded}<p class="second small-text note">As in lm-eval, words and bytes are counted in the original document, which has more spaces than the scored text.</p>{/if}
  {:else}
    <h2 id="continuations-title">{requests.length === 1 ? 'Continuation' : 'Continuations'}</h2>
    <table class="table">
      <thead><tr><th>Text</th><th class="right"><Definition term="loglikelihood" text="Log-likelihood" /></th><th class="right wide">Tokens</th><th class="greedy">Greedy</th></tr></thead>
      <tbody>
        {#each requests as one, index (index)}
          <tr>
            <td dir="auto">{#if one.context}<span class="second">…{one.context}</span>{/if}{one.text || `Request ${index + 1}`}</td>
            <td class="right strong">{nats(one.loglikelihood)}</td>
            <td class="right wide">{one.tokens ?? kNone}</td>
            <td class="greedy">{one.is_greedy === null ? kNone : one.is_greedy ? 'yes' : 'no'}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
</section>

<style>
  dl { display: grid; grid-template-columns: repeat(auto-fill, minmax(8.5rem, 1fr)); gap: 0.75rem 1rem; margin: 0 }
  dd { margin: 0 }
  .note { margin-top: 0.75rem }
  .greedy { padding-left: 1.25rem !important }
  @media (max-width: 639px) { .wide { display: none } .greedy { padding-left: 0 !important } }
</style>
