<script lang="ts">
  // How many items look how. Each leads to the list of those.
  import Cell from './Cell.svelte';
  import type { MarkCounts } from '../../lib/marks.ts';
  import { count } from '../../lib/format.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  let { counts, is_over, is_judged }: { counts: MarkCounts; is_over: boolean; is_judged: boolean } = $props();
  const all = $derived([
    ...(is_judged
      ? [{ look: 'right' as const, text: 'right', n: counts.right }, { look: 'wrong' as const, text: 'wrong', n: counts.wrong }]
      : [{ look: 'settled' as const, text: 'settled', n: counts.right + counts.wrong }]),
    { look: 'disagreed' as const, text: 'disputed', n: counts.disagreed },
    { look: 'failed' as const, text: 'failed', n: counts.failed },
    { look: 'open' as const, text: 'pending', n: counts.open },
    { look: 'below' as const, text: 'too few votes', n: counts.below },
  ].filter((entry) => entry.n > 0 || (!is_over && entry.look === 'open')));
</script>

<ul class="plain-list">
  {#each all as entry (entry.look)}<li><a href={with_query({ only: entry.look === 'settled' ? null : entry.look, q: null, cell: null, from: null, tab: null })} data-changes="list"><Cell look={entry.look} />{entry.text} <strong>{count(entry.n)}</strong></a></li>{/each}
</ul>

<style>
  ul { display: flex; flex-wrap: wrap; gap: 0.25rem 1.25rem; font-size: var(--size-13); color: var(--text-2) }
  a { display: inline-flex; align-items: center; gap: 0.4rem; min-height: 1.5rem; color: inherit }
  a:not(:hover) { text-decoration: none }
  strong { color: var(--text) }
</style>
