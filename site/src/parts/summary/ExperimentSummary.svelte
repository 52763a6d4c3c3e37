<script lang="ts">
  // Loads an experiment's summary, and again whenever `version` changes. `is_foreign`: it is a colleague's, and the page has nothing else.
  import { untrack } from 'svelte';
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import Missing from '../display/Missing.svelte';
  import Shown from '../display/Shown.svelte';
  import { verdict_of } from '../scores/verdict.ts';
  import { answers_path } from './answers_path.ts';
  import SummaryPlot from './SummaryPlot.svelte';
  let { id, version = '', is_foreign = false }: { id: string; version?: string; is_foreign?: boolean } = $props();

  const experiment = $derived(id), verdict = $derived(verdict_of(place.query));
  const summary = resource((signal) => GET('/summary', { params: { query: { experiment, verdict } }, signal }));
  let loaded = untrack(() => version);
  $effect(() => {
    if (version !== loaded) untrack(() => summary.again());
    loaded = version;
  });
</script>

<Shown of={summary} what="The summary" bars={6}>
  {#snippet missing(problem)}<Missing {problem} what="experiment" asked={id} />{/snippet}
  {#snippet children(data)}
    {#if is_foreign}<h1>A colleague’s experiment</h1>{/if}
    {#if data.tasks.length > 0 || is_foreign}<SummaryPlot summary={data} answers={answers_path} />{/if}
  {/snippet}
</Shown>
