<script lang="ts">
  // The samples of one document, each with its extracted answer and how its text ended.
  import type { Schemas } from '../../lib/api.ts';
  import { count, kNone } from '../../lib/format.ts';
  import { ending } from '../../lib/item_words.ts';
  import { place as address } from '../../lib/router.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import Cell from './Cell.svelte';
  import { with_filter } from './filters.ts';
  import { grade_behind } from './grades.ts';
  import Verdict from './Verdict.svelte';
  let { item, place, samples, verdict }: { item: Schemas['Item']; place: Schemas['SamplePlace']; samples: Schemas['ItemRow'][]; verdict: string } = $props();

  const first = $derived(item.number - place.index);
  const listed_from = $derived(samples[0]?.number ?? first), listed_to = $derived(listed_from + samples.length);
  const path = (number: number): string => with_filter(item_path(item.job, item.run, item.task, number), address.query);
</script>

<section class="card stack tight" aria-labelledby="samples-title">
  <div class="row apart">
    <h2 id="samples-title">Samples of document {place.document}</h2>
    {#if samples.every((one) => one.right !== null)}<span class="second small-text">{samples.filter((one) => one.right).length} of {samples.length} right</span>{/if}
  </div>
  <table class="table">
    <thead><tr><th class="short">Sample</th><th>Answer</th><th>Verdict</th><th class="short right">Tokens</th><th class="ending">Ending</th></tr></thead>
    <tbody>
      {#each samples as one (one.number)}
        {@const grade = grade_behind(verdict, one.grade)}
        <tr class={{ chosen: one.number === item.number }}>
          <td><a class="number" href={path(one.number)} aria-current={one.number === item.number ? 'page' : undefined}>{one.number - first + 1}</a></td>
          <td class="cut" dir="auto">{(grade?.scorer === undefined ? one.answer : grade.answer) || kNone}</td>
          <td>
            {#if one.settled}<Verdict right={one.right} {grade} credit={one.credit_text} />
            {:else if one.failure !== undefined}<span class="answer"><Cell look="failed" />failed</span>
            {:else}<span class="second">pending</span>{/if}
          </td>
          <td class="right">{one.tokens === undefined ? kNone : count(one.tokens)}</td>
          <td>{ending(one)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  <p class="row no-print">
    {#if listed_from > first}<a class="button small" href={path(listed_from - 1)}>Earlier samples</a>{/if}
    {#if listed_to < first + place.count}<a class="button small" href={path(listed_to)}>Later samples</a>{/if}
    {#if first > 0}<a class="button small" href={path(first - place.count)}>Previous document</a>{/if}
    {#if first + place.count < item.items}<a class="button small" href={path(first + place.count)}>Next document</a>{/if}
  </p>
</section>

<style>
  .table { table-layout: fixed }
  .short { width: 4rem }
  .ending { width: 29% }
  @media (max-width: 639px) { tr > :nth-last-child(-n + 2) { display: none } }
  .number { display: inline-block; min-width: 2.5rem; min-height: 1.5rem; padding-left: 0.4rem }
  .answer { display: inline-flex; align-items: center; gap: 0.4rem; max-width: 100% }
</style>
