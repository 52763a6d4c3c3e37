<script lang="ts">
  // Switches the leaderboard between each task's main metric and muster's. `path` gives the page for a value of `by`.
  import ScorerNote from './ScorerNote.svelte';
  let { by_muster, path }: { by_muster: boolean; path: (by: 'main' | 'muster') => string } = $props();
</script>

<div class="row">
  <nav class="row small-text no-print" aria-label="Metric">
    <a href={path('main')} aria-current={by_muster ? undefined : 'true'}>lm-eval’s metric</a>
    <a href={path('muster')} aria-current={by_muster ? 'true' : undefined}>muster_acc</a>
  </nav>
  <div class="grow"><ScorerNote /></div>
</div>

<style>
  nav { gap: 0.35rem }
  a { display: inline-flex; align-items: center; min-height: var(--row); padding: 0 0.7rem; border: 1px solid var(--hairline); border-radius: 6px; background: var(--card); color: var(--text-2); text-decoration: none }
  a[aria-current] { border-color: var(--link); color: var(--text); background: var(--selected); font-weight: 600 }
</style>
