<script lang="ts" generics="Row extends { task: string }">
  // Rows that belong to tasks. A job can have thousands, so a long list can be searched and grows on request.
  import type { Snippet } from 'svelte';
  import { count } from '../../lib/format.ts';
  let { rows, label, step = 200, children }: { rows: Row[]; label: string; step?: number; children: Snippet<[Row[]]> } = $props();

  let search = $state(''), steps = $state(1);
  const is_long = $derived(rows.length > step);
  const words = $derived(is_long ? search.trim().toLowerCase() : '');
  const matching = $derived(rows.filter((row) => row.task.toLowerCase().includes(words)));
  const shown = $derived(matching.slice(0, steps * step));
</script>

{#if is_long}<p class="no-print"><input type="search" aria-label={label} placeholder={label} bind:value={search} maxlength="200" /></p>{/if}
{#if shown.length > 0}{@render children(shown)}{:else if is_long}<p class="second small-text" role="status">No task matches.</p>{/if}
{#if shown.length < matching.length}
  <p class="row small-text"><span class="second">Showing {count(shown.length)} of {count(matching.length)}.</span><button class="small no-print" onclick={() => ++steps}>Show more</button></p>
{/if}
