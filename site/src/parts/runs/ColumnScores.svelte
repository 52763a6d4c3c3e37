<script lang="ts">
  // A task's score for each value of a column of the user's file. It shows nothing for a task without such columns.
  import { GET } from '../../lib/api.ts';
  import { count, kNone } from '../../lib/format.ts';
  import { unit_of } from '../../lib/score_unit.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { axis_of } from '../../lib/scale.ts';
  import { metric } from '../../lib/words.ts';
  import Filters from '../controls/Filters.svelte';
  import Shown from '../display/Shown.svelte';
  import Interval from '../scores/Interval.svelte';
  let { job, run, task, verdict }: { job: string; run: number; task: string; verdict: string } = $props();

  // Every item of a task has the same columns.
  const first = resource((signal) => GET('/jobs/{job}/runs/{run}/items/{task}/{number}', { params: { path: { job, run, task, number: 0 }, query: { verdict } }, signal }), { identity: () => task });
  const names = $derived(first.data?.columns?.map((column) => column.name) ?? []);
  const group_by = $derived(names.length === 1 ? names[0] : names.find((name) => name === place.query.get('group_by')));
  const scores = resource((signal) => GET('/jobs/{job}/runs/{run}/scores', { params: { path: { job, run }, query: { task, group_by: group_by ?? '', verdict } }, signal }), { when: () => group_by !== undefined, identity: () => group_by });
  const axis = $derived(axis_of(scores.data?.items.flatMap((one) => [one.score ?? NaN, one.low ?? NaN, one.high ?? NaN]) ?? []));
</script>

{#if names.length > 0}
  <section class="card stack tight" aria-labelledby="columns-title">
    <div class="row">
      <h2 id="columns-title"><bdi>{task}</bdi> by column</h2>
      {#if names.length > 1}<Filters name="group_by" label="Column" choices={names.map((name) => ({ value: name, text: name }))} />{/if}
    </div>
    {#if group_by !== undefined && scores.problem?.status === 409}<p class="second">{scores.problem.detail}</p>
    {:else if group_by !== undefined}
      <Shown of={scores} what="The table of scores">
        {#snippet children(data)}
          {@const unit = unit_of(data, ...data.items.map((one) => one.score))}
          <table class="table">
            <thead><tr><th class="cut" dir="auto">{data.column}</th><th class="right n">n</th><th class="right n">Score</th><th>95% interval</th><th class="plot"><span class="visually-hidden">Plot</span></th></tr></thead>
            <tbody>
              {#each data.items as one, index (index)}
                {@const interval = one.low === null || one.high === null ? null : { low: one.low, high: one.high }}
                <tr>
                  <td class={['cut', one.value === '' && 'second']} dir="auto" title={one.value}>{one.value || '(empty)'}</td>
                  <td class="right">{count(one.n)}</td>
                  <td class="right strong">{unit.score(one.score)}</td>
                  <td class="second">{one.ungraded > 0 ? `${count(one.ungraded)} not graded` : interval ? unit.range(interval) : kNone}</td>
                  <td class="plot"><Interval {axis} value={one.score} {interval} /></td>
                </tr>
              {/each}
            </tbody>
          </table>
          <p class="caption">By <bdi>{metric(data.metric, data.filter)}</bdi>.</p>
        {/snippet}
      </Shown>
    {/if}
  </section>
{/if}

<style>
  .table { table-layout: fixed }
  .n { width: 4.25rem }
  .table .plot { width: 45%; vertical-align: middle }
  @media (max-width: 639px) { .plot { display: none } }
</style>
