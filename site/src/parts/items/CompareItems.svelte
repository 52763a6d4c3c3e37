<script lang="ts">
  // Items that both answered: what each chose, by how much.
  import type { Schemas } from '../../lib/api.ts';
  import { kNone, margin } from '../../lib/format.ts';
  import { choice_words } from '../../lib/item_words.ts';
  import { item_path } from '../../lib/words.ts';
  import Cell from './Cell.svelte';
  import Definition from '../display/Definition.svelte';
  import { without_images } from '../images/images.ts';
  import WithImages from '../images/WithImages.svelte';
  let { items, a, b, names, task }: { items: Schemas['CompareItem'][]; a: Schemas['CompareSide']; b: Schemas['CompareSide']; names: [string, string]; task: string } = $props();
  const has_samples = $derived(items.some((item) => item.a.samples ?? item.b.samples));
</script>

{#snippet said(answer: Schemas['CompareAnswer'], href: string, side: 0 | 1)}
  <bdi class="label">{names[side]}</bdi>
  <a {href} class="said" data-row={side === 0 ? '' : undefined}>{#if !answer.samples}<span class="mark"><Cell look={answer.right ? 'right' : 'wrong'} /></span>{/if}<span class="lines" dir="auto" title={answer.chosen_text ?? answer.answer}>{answer.samples ? `${answer.samples.right}/${answer.samples.count}` : (choice_words(answer.chosen, answer.chosen_text) ?? answer.answer ?? kNone)}</span><span class="visually-hidden"> {answer.samples ? `samples of ${names[side]} are right` : `chosen by ${names[side]}, ${answer.right ? 'right' : 'wrong'}`}</span></a>
{/snippet}

<table class="table">
  <thead><tr><th>{has_samples ? 'No.' : 'Item'}</th><th>Question</th><th class="choice">Target</th>{#each names as name, side (side)}<th class="choice"><bdi>{name}</bdi></th>{/each}{#if !has_samples}<th class="right margins"><Definition term="margin" text="Margins" /></th>{/if}</tr></thead>
  <tbody>
    {#each items as item (item.number)}
      {@const question = item.question_text ?? item.question}
      <tr>
        <td>{item.number}</td>
        <td class="question"><span class="lines" dir="auto" title={without_images(question)}><WithImages text={question || 'Text not shown'} runs={[a, b]} is_small /></span></td>
        <td class="choice"><span class="label">Target</span><span class="lines" dir="auto" title={item.gold_text ?? item.target}>{choice_words(item.gold, item.gold_text) ?? item.target ?? kNone}</span></td>
        <td class="choice">{@render said(item.a, item_path(a.job, a.run, task, item.a.samples?.first ?? item.number), 0)}</td>
        <td class="choice">{@render said(item.b, item_path(b.job, b.run, b.task ?? task, item.b.samples?.first ?? item.number_b ?? item.number), 1)}</td>
        {#if !has_samples}<td class="right margins">{margin(item.a.margin)} / {margin(item.b.margin)}</td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .table { table-layout: fixed }
  .table td { vertical-align: top }
  th:first-child { width: 3.5rem }
  .table th.choice { width: 19%; white-space: normal }
  .margins { width: 6.5rem }
  .lines { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 4; line-clamp: 4; overflow: hidden }
  .said { display: flex; gap: 0.4rem; width: fit-content; min-width: 1.5rem; min-height: 1.5rem }
  .mark { display: flex; align-items: center; height: 1lh }
  .label { display: none; color: var(--text-2) }
  @media (max-width: 1023px) { .margins { display: none } }
  /* On a phone, each answer has a line of its own. */
  @media (max-width: 639px) {
    thead { display: none }
    tbody tr { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 0 0.5rem; padding-block: 0.5rem; border-top: 1px solid var(--hairline) }
    .table td { height: auto; padding: 0; border: 0 }
    .question { font-weight: 600 }
    td.choice { grid-column: 2; display: flex; flex-wrap: wrap; gap: 0 0.5rem }
    .label { display: block }
  }
</style>
