<script lang="ts">
  // A task's score for each value of a column of the user's file. It shows nothing for a task without such columns.
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { metric } from '../../lib/words.ts';
  import Filters from '../controls/Filters.svelte';
  import Shown from '../display/Shown.svelte';
  import ValueScores from './ValueScores.svelte';
  let { job, run, task, verdict }: { job: string; run: number; task: string; verdict: string } = $props();

  // Every item of a task has the same columns.
  const first = resource((signal) => GET('/jobs/{job}/runs/{run}/items/{task}/{number}', { params: { path: { job, run, task, number: 0 }, query: { verdict } }, signal }), { identity: () => task });
  const names = $derived(first.data?.columns?.map((column) => column.name) ?? []);
  const group_by = $derived(names.length === 1 ? names[0] : names.find((name) => name === place.query.get('group_by')));
  const scores = resource((signal) => GET('/jobs/{job}/runs/{run}/scores', { params: { path: { job, run }, query: { task, group_by: group_by ?? '', verdict } }, signal }), { when: () => group_by !== undefined, identity: () => group_by });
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
          <ValueScores heading={data.column} grouping={{ column: group_by ?? data.column }} measure={data} items={data.items} />
          <p class="caption">By <bdi>{metric(data.metric, data.filter)}</bdi>.</p>
        {/snippet}
      </Shown>
    {/if}
  </section>
{/if}
