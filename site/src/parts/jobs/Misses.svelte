<script lang="ts">
  // Why each task's generated texts are not right. Each cause leads to the list of its texts.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  import Definition from '../display/Definition.svelte';
  import { kNoFilter } from '../items/filters.ts';
  import { causes_in, grading_metric } from '../items/grades.ts';
  import ByTask from './ByTask.svelte';
  let { tasks }: { tasks: Schemas['JobTask'][] } = $props();

  const rows = $derived(tasks.flatMap(({ task, misses }) => {
    const causes = causes_in(misses), missed = causes.reduce((sum, cause) => sum + cause.count, 0);
    return misses && missed > 0 ? [{ task, causes, missed, texts: missed + misses.right + (misses.not_graded ?? 0), metric: grading_metric(misses) }] : [];
  }));
</script>

{#if rows.length > 0}
  <h2><Definition term="cause" text="Misses by cause" /></h2>
  <ByTask rows={rows} label="Search misses by task" step={10}>
    {#snippet children(shown)}
      <ul class="plain-list stack tight small-text" aria-label="Misses by cause">
        {#each shown as row (row.task)}
          <li class="row">
            <span><strong><bdi>{row.task}</bdi></strong>: {count(row.missed)} of {counted(row.texts, 'text')} missed <span class="second">by {row.metric}</span></span>
            {#each row.causes as cause (cause.value)}<a href={with_query({ ...kNoFilter, task: row.task, only: cause.value, tab: null })} data-changes="list">{cause.text}: {count(cause.count)}</a>{/each}
          </li>
        {/each}
      </ul>
    {/snippet}
  </ByTask>
{/if}

<style>
  h2 { margin-top: 0.5rem }
  li { row-gap: 0 }
  a { display: inline-flex; align-items: center; min-height: 1.5rem }
</style>
