<script lang="ts">
  // The tasks and groups with failed items. They stay out of the score table, so that they cannot pass for complete.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { score_text } from '../../lib/score_unit.ts';
  import { linked } from '../../lib/linked.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  import { item_path, metric } from '../../lib/words.ts';
  import Linked from '../display/Linked.svelte';
  import ByTask from './ByTask.svelte';
  let { detail, incomplete }: { detail: Schemas['JobDetail']; incomplete: Schemas['IncompleteScore'][] } = $props();

  const path = (task: string, number: number): string => item_path(detail.job, detail.run, task, number);
</script>

<h2>Incomplete scores</h2>
<ByTask rows={incomplete} label="Search incomplete tasks" step={10}>
  {#snippet children(shown)}
    <ul class="plain-list stack">
      {#each shown as one (one.task)}
        {@const failed = `${count(one.failed_items)} of ${counted(one.items, 'item')} failed`}
        <li>
          <p><strong><bdi>{one.task}</bdi></strong>: {#if one.failed_items === 0}scoring failed{:else if detail.tasks.includes(one.task)}<a href={with_query({ task: one.task, only: 'failed', q: null, from: null, tab: null })} data-changes="list">{failed}</a>{:else}{failed}{/if}{one.provisional ? ' (provisional)' : ''}</p>
          {#each one.metrics as value (`${value.metric},${value.filter}`)}
            <p class="small-text">{metric(value.metric, value.filter)} is {score_text(value, value.value)} without the failed items.{value.range ? ` The complete score is between ${score_text(value, value.range.low)} and ${score_text(value, value.range.high)}.` : ''}</p>
          {/each}
          <p class="second small-text" dir="auto"><Linked parts={linked(one.cause, detail.tasks, path)} /></p>
        </li>
      {/each}
    </ul>
  {/snippet}
</ByTask>

<style>
  h2 { margin: 0.5rem 0 0 }
  li { border-left: 3px solid var(--failed); padding-left: 0.75rem; overflow-wrap: anywhere }
</style>
