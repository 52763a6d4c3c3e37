<script lang="ts">
  // Where a run stands in the queue, and whose jobs have the machines.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { capital } from '../../lib/words.ts';
  import { place_words } from './queue.ts';
  let { detail }: { detail: Pick<Schemas['JobDetail'], 'queue' | 'queue_place'> } = $props();

  const ahead = $derived(detail.queue?.ahead ?? []);
  const others = $derived((detail.queue?.running ?? 0) - ahead.length);
</script>

{#if detail.queue_place !== undefined}
  <p><strong>{capital(place_words(detail.queue_place))}</strong>{ahead.length + others > 0 ? ', behind:' : '.'}</p>
  {#if ahead.length + others > 0}
    <ul>
      {#each ahead as job (job.job)}<li><a href="/jobs/{job.job}"><bdi>{job.model}</bdi></a> {#if job.by}by <bdi>{job.by.name}</bdi>{/if}</li>{/each}
      {#if others > 0}<li>{counted(others, ahead.length > 0 ? 'other running job' : 'running job')}</li>{/if}
    </ul>
  {/if}
{/if}

<style>
  ul { margin: 0; padding-left: 1.1rem; overflow-wrap: anywhere }
</style>
