<script lang="ts">
  // Who is right on how many items: four areas to scale, and a filter for each.
  import type { Schemas } from '../../lib/api.ts';
  import Filters from '../controls/Filters.svelte';
  let { counts, names }: { counts: Schemas['Comparison']['counts']; names: [string, string] } = $props();
  const parts = $derived([
    { key: 'both_right', text: 'Both right', n: counts.both_right }, { key: 'only_a', text: `Only ${names[0]} right`, n: counts.only_a },
    { key: 'only_b', text: `Only ${names[1]} right`, n: counts.only_b }, { key: 'both_wrong', text: 'Both wrong', n: counts.both_wrong },
  ]);
  const all = $derived(parts.reduce((sum, part) => sum + part.n, 0));
  const from = (i: number) => parts.slice(0, i).reduce((sum, part) => sum + part.n, 0);
</script>

<div class="stack">
  <div class="bar"><svg width="100%" height="26" aria-hidden="true">
    {#each parts as part, i (part.key)}
      {#if part.n > 0}<svg x="{(from(i) / all) * 100}%" width="{(part.n / all) * 100}%" height="26"><rect class={part.key} width="100%" height="26" /></svg>{/if}
    {/each}
  </svg></div>
  <Filters name="only" label="Filter items" choices={[{ value: '', text: 'All', count: all }, { value: 'changed', text: 'Changed', count: counts.only_a + counts.only_b }, ...parts.map(({ key, text, n }) => ({ value: key, text, count: n }))]}>
    {#snippet mark(key)}{#if key !== 'changed'}<svg class="mark" width="12" height="12" aria-hidden="true"><rect class={key} x="1" y="1" width="10" height="10" /></svg>{/if}{/snippet}
  </Filters>
</div>

<style>
  .bar { border: 1.5px solid var(--text-3); border-radius: 3px; overflow: hidden }
  .stack { gap: 0.75rem }
  .mark rect { stroke: var(--text-3); stroke-width: 1.5 }
  .both_right { fill: var(--text-3) }
  .only_a { fill: var(--link) }
  .only_b { fill: var(--settled) }
  .both_wrong { fill: none }
</style>
