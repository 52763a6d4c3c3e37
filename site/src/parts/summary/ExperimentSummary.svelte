<script lang="ts">
  // Loads an experiment's summary, and again whenever `version` changes. `is_foreign`: it is a colleague's, and the page has nothing else.
  // `ungrouped` takes its place while it has no groups.
  import { type Snippet, untrack } from 'svelte';
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import Missing from '../display/Missing.svelte';
  import Shown from '../display/Shown.svelte';
  import { verdict_of } from '../scores/verdict.ts';
  import { answers_path } from './answers_path.ts';
  import GroupBy from './GroupBy.svelte';
  import SummaryPlot from './SummaryPlot.svelte';
  let { id, version = '', is_foreign = false, ungrouped }: { id: string; version?: string; is_foreign?: boolean; ungrouped?: Snippet } = $props();

  const experiment = $derived(id), verdict = $derived(verdict_of(place.query)), group_by = $derived(place.query.get('group_by') ?? undefined);
  const summary = resource((signal) => GET('/summary', { params: { query: { experiment, verdict, group_by } }, signal }));
  const is_grouped = $derived(group_by !== undefined || (summary.data?.tasks.some((row) => row.group_by?.length) ?? false));
  let loaded = untrack(() => version);
  $effect(() => {
    if (version !== loaded) untrack(() => summary.again());
    loaded = version;
  });
</script>

{#if ungrouped && !is_grouped}{@render ungrouped()}{/if}
<Shown of={summary} what="The summary" bars={ungrouped ? 0 : 6}>
  {#snippet missing(problem)}<Missing {problem} what="experiment" asked={id} />{/snippet}
  {#snippet children(data)}
    {#snippet controls()}<GroupBy columns={data.columns} />{/snippet}
    {#if is_foreign}<h1>A colleague’s experiment</h1>{/if}
    {#if ungrouped}
      {#if is_grouped}<SummaryPlot summary={data} answers={answers_path} />{/if}
      {@render controls()}
    {:else if data.tasks.length > 0 || is_foreign}<SummaryPlot summary={data} answers={answers_path} task={place.query.get('row')} ontask={(row) => go(with_query({ row }, true), { replace: true })} {controls} />{/if}
  {/snippet}
</Shown>
