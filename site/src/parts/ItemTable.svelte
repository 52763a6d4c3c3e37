<script lang="ts">
  // Items, a row each: the question, what is right, what was said, by how much, and who agreed.
  import type { Schemas } from '../lib/api.ts';
  import { kNone, margin } from '../lib/format.ts';
  import { item_path } from '../lib/words.ts';
  import Definition from './Definition.svelte';
  import Pips from './Pips.svelte';
  import Cell from './Cell.svelte';
  let { items, job, run, task }: { items: Schemas['ItemRow'][]; job: string; run: number; task: string } = $props();

</script>

<table class="table">
  <thead>
    <tr>
      <th>Item</th><th>Question</th><th class="answer"><Definition term="gold" text="Correct" /></th><th class="answer">Chosen</th>
      <th class="right answer"><Definition term="margin" text="Margin" /></th><th class="votes"><Definition term="votes" text="Votes" /></th>
    </tr>
  </thead>
  <tbody>
    {#each items as item (item.number)}
      <tr>
        <td class="number"><a href={item_path(job, run, task, item.number)} data-row>{item.number}</a></td>
        <td class="question">
          <span class="text cut" dir="auto" title={item.question}>{item.question || 'Text not available (created by another muster release)'}</span>
          <span class="phone second">
            {#if item.settled}<Cell look={item.right ? 'right' : 'wrong'} /> chose {item.chosen ?? kNone}, correct {item.gold ?? kNone}, margin {margin(item.margin)} <Pips votes={item.votes} bare />{:else}not settled yet{/if}
          </span>
        </td>
        <td class="answer">{item.gold ?? kNone}</td>
        <td class="answer">{#if item.settled}<span class="said"><Cell look={item.right ? 'right' : 'wrong'} />{item.chosen ?? kNone}<span class="visually-hidden">{item.right ? ', correct' : ', wrong'}</span></span>{:else}<span class="second">pending</span>{/if}</td>
        <td class="right answer">{margin(item.margin)}{item.tie ? ' tie' : ''}</td>
        <td class="votes"><Pips votes={item.votes} /></td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .table { table-layout: fixed }
  th:first-child { width: 4rem }
  .answer { width: 5.5rem }
  .votes { width: 11rem }
  .text { display: block }
  .said { display: inline-flex; align-items: center; gap: 0.4rem }
  .phone { display: none }
  .number a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  @media (max-width: 639px) {
    .answer, .votes { display: none }
    th:first-child { width: 3.25rem }
    .text { white-space: normal; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
    .phone { display: flex; flex-wrap: wrap; gap: 0.35rem; align-items: center; padding-top: 0.2rem }
  }
</style>
