<script lang="ts">
  // The same list, seen through one of several filters: links, so that each can be sent to somebody.
  import type { Snippet } from 'svelte';
  import { place, with_query } from '../../lib/router.svelte.ts';
  import { count } from '../../lib/format.ts';
  let { name, choices, label, mark }: { name: string; choices: { value: string; text: string; count?: number | null | undefined }[]; label: string; mark?: Snippet<[string]> } = $props();
  const chosen = $derived(place.query.get(name) ?? '');
</script>

<nav class="filters" aria-label={label}>
  {#each choices as choice (choice.value)}
    <a href={with_query({ [name]: choice.value })} aria-current={chosen === choice.value ? 'true' : undefined}>
      {#if choice.value !== ''}{@render mark?.(choice.value)}{/if}{choice.text}{#if choice.count !== undefined}<span class="count">{choice.count === null ? '' : count(choice.count)}</span>{/if}
    </a>
  {/each}
</nav>

<style>
  .filters { display: flex; flex-wrap: wrap; gap: 0.35rem }
  a { display: inline-flex; align-items: center; gap: 0.4rem; min-height: 2rem; padding: 0 0.7rem; border: 1px solid var(--hairline); border-radius: 6px; background: var(--card); color: var(--text-2); text-decoration: none; font-size: var(--size-13); flex: none; max-width: 100% }
  a:hover { background: var(--selected); color: var(--text) }
  a[aria-current] { border-color: var(--link); color: var(--text); background: var(--selected); font-weight: 600 }
  /* Room for two digits before they are there: a filter that grows moves all behind it. */
  .count { flex: none; min-width: 3ch; color: var(--text-2); font-weight: 400 }
  @media (pointer: coarse) { a { min-height: 2.75rem } }
</style>
