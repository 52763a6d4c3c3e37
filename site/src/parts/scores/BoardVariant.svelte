<script lang="ts">
  // Selects the settings, the metric and the shots by which the leaderboard is sorted, if its task has results for several.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { is_of_scorer, metric } from '../../lib/words.ts';
  import { go, with_query } from '../../lib/router.svelte.ts';
  let { board }: { board: Schemas['Leaderboard'] } = $props();

  const first = $derived(board.columns[0]!), all = $derived(board.variants ?? []);
  const variants = $derived(all.filter((one) => one.settings?.id === first.settings?.id));
  const labels = $derived(new Map([...all, first].map(({ settings }) => [settings?.id ?? '', settings?.label ?? 'Default settings'])));
  const task = $derived(board.columns.map((column) => column.task).join(','));
  const choose_settings = (id: string) => go(with_query({ task, settings: id === '' ? 'default' : id, metric: null, filter: null, shots: null }));
  const current = $derived(variants.findIndex((one) => one.metric === first.metric && one.filter === first.filter && one.shots === first.shots));
  function choose(index: number) {
    const { metric, filter, shots } = variants[index]!;
    go(with_query({ task, settings: first.settings?.id ?? null, metric, filter: filter === 'none' ? null : filter, shots: String(shots), by: is_of_scorer({ metric }) ? 'muster' : null }));
  }
</script>

{#if labels.size > 1}
  <select aria-label="Settings" style:width="20rem" style:text-overflow="ellipsis" value={first.settings?.id ?? ''} onchange={(event) => choose_settings(event.currentTarget.value)}>
    {#each labels as [id, label] (id)}<option value={id}>{label}</option>{/each}
  </select>
{/if}
{#if variants.length > (current < 0 ? 0 : 1)}
  <select aria-label="Metric and shots" value={current} onchange={(event) => choose(Number(event.currentTarget.value))}>
    {#if current < 0}<option value={-1} disabled>{metric(first.metric, first.filter)}, {first.shots}-shot (no full runs)</option>{/if}
    {#each variants as one, index (index)}<option value={index}>{metric(one.metric, one.filter)}, {one.shots}-shot ({counted(one.models, 'model')})</option>{/each}
  </select>
{/if}
