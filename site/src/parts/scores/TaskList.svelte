<script lang="ts">
  // The catalog as a searchable tree. The tasks of a group with a score of its own are listed on request, or if they are chosen.
  import type { Snippet } from 'svelte';
  import { type CatalogRow, aggregated_names } from '../../lib/task_tree.ts';
  import { matches, nearest_name } from './task_search.ts';
  // `searched` are listed only if a search finds them, or if they are chosen. `advice` follows a search that finds nothing.
  let { rows, searched = [], advice = '', search = $bindable(''), is_searching = false, chosen, entry }: { rows: CatalogRow[]; searched?: CatalogRow[]; advice?: string; search?: string; is_searching?: boolean; chosen: string[]; entry: Snippet<[CatalogRow]> } = $props();

  const aggregated = $derived(aggregated_names(rows));
  let opened = $state<string[]>([]);
  const words = $derived(search.trim().toLowerCase());
  function is_listed(row: CatalogRow): boolean {
    if (words !== '') return matches(row, words);
    return chosen.includes(row.name) || !aggregated.has(row.name) || row.ancestors.every((group) => opened.includes(group));
  }
  const listed = $derived([...rows.filter(is_listed), ...searched.filter((row) => (words === '' ? chosen.includes(row.name) : matches(row, words)))]);
  const nearest = $derived(listed.length === 0 && words !== '' ? nearest_name(words, [...rows, ...searched].map((row) => row.name)) : undefined);
  const toggle = (group: string) => (opened = opened.includes(group) ? opened.filter((other) => other !== group) : [...opened, group]);
</script>

<input type="search" aria-label="Search tasks" placeholder="Search tasks" bind:value={search} maxlength="200" onkeydown={(event) => event.key === 'Enter' && event.preventDefault()} />
<ul class="plain-list">
  {#each listed as row (row.name)}
    <li style:--depth={words === '' ? row.ancestors.length : 0}>
      {@render entry(row)}
      {#if words === '' && row.children.length > 0 && row.has_score && !searched.includes(row)}
        <button type="button" class="small quiet" aria-expanded={opened.includes(row.name)} onclick={() => toggle(row.name)}>{opened.includes(row.name) ? 'Hide' : 'Show'} parts<span class="visually-hidden">{` of ${row.name}`}</span></button>
      {/if}
    </li>
  {/each}
</ul>
{#if listed.length === 0 && words !== '' && !is_searching}<p class="second small-text" role="status">No task in this list matches. {#if nearest}<button type="button" class="small" onclick={() => (search = nearest)}>Search for {nearest}</button>{/if} {advice}</p>{/if}

<style>
  ul { margin-block: 0.35rem }
  li { display: flex; align-items: center; gap: 0.5rem; padding-left: calc(var(--depth) * 1.1rem) }
  button { flex: none; color: var(--link) }
</style>
