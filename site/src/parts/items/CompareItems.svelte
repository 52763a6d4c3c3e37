<script lang="ts">
  // Items that both answered: what each chose, by how much.
  import type { Schemas } from '../../lib/api.ts';
  import { kNone, margin } from '../../lib/format.ts';
  import { choice_words } from '../../lib/item_words.ts';
  import { item_path } from '../../lib/words.ts';
  import Cell from './Cell.svelte';
  import Definition from '../display/Definition.svelte';
  let { items, a, b, task }: { items: Schemas['CompareItem'][]; a: Schemas['CompareSide']; b: Schemas['CompareSide']; task: string } = $props();
  const has_samples = $derived(items.some((item) => item.a.samples ?? item.b.samples));
  const has_texts = $derived(items.some((item) => item.a.chosen_text !== undefined));
</script>

{#snippet said(answer: Schemas['CompareAnswer'], href: string, who: string)}
  <a {href} class="said" data-row={who === 'A' ? '' : undefined}>{#if !answer.samples}<Cell look={answer.right ? 'right' : 'wrong'} />{/if}<span class="cut" dir="auto" title={answer.chosen_text ?? answer.answer}>{answer.samples ? `${answer.samples.right}/${answer.samples.count}` : (choice_words(answer.chosen, answer.chosen_text) ?? answer.answer ?? kNone)}</span><span class="visually-hidden"> {answer.samples ? `samples of ${who} are correct` : `chosen by ${who}, ${answer.right ? 'correct' : 'wrong'}`}</span></a>
{/snippet}

<table class={['table', has_texts && 'texts']}>
  <thead><tr><th>{has_samples ? 'No.' : 'Item'}</th><th>Question</th><th class="narrow correct">Correct</th><th class="narrow">A{has_samples ? '' : ' chose'}</th><th class="narrow">B{has_samples ? '' : ' chose'}</th>{#if !has_samples}<th class="right margins"><Definition term="margin" text="Margin A / B" /></th>{/if}</tr></thead>
  <tbody>
    {#each items as item (item.number)}
      <tr>
        <td>{item.number}</td>
        <td><span class="cut text" dir="auto" title={item.question_text ?? item.question}>{(item.question_text ?? item.question) || 'Text not shown'}</span></td>
        <td class="cut" dir="auto" title={item.gold_text ?? item.target}>{choice_words(item.gold, item.gold_text) ?? item.target ?? kNone}</td>
        <td>{@render said(item.a, item_path(a.job, a.run, task, item.a.samples?.first ?? item.number), 'A')}</td>
        <td>{@render said(item.b, item_path(b.job, b.run, b.task ?? task, item.b.samples?.first ?? item.number_b ?? item.number), 'B')}</td>
        {#if !has_samples}<td class="right margins">{margin(item.a.margin)} / {margin(item.b.margin)}</td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .table { table-layout: fixed }
  th:first-child { width: 3.5rem }
  .narrow { width: 4.5rem }
  @media (min-width: 640px) { .texts .narrow { width: 17% } }
  .margins { width: 9.5rem }
  .text { display: block }
  .said { display: inline-flex; gap: 0.4rem; align-items: center; min-height: 1.5rem; min-width: 1.5rem; max-width: 100% }
  @media (max-width: 639px) { .margins { display: none } .table .narrow { width: 3.25rem; white-space: normal; overflow-wrap: normal } .table .correct { width: 4rem } th:first-child { width: 2.75rem } .text { white-space: normal; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2 } }
</style>
