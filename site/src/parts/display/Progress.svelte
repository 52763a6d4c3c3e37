<script lang="ts">
  // Settled and answered of all. Told by the text beside it, too.
  let { settled, answered = 0, total, label }: { settled: number; answered?: number; total: number | null; label: string } = $props();
  const width = (items: number) => (total ? Math.min(1, items / total) * 1000 : 0);
</script>

<svg role="img" aria-label={label} width="100%" height="8" preserveAspectRatio="none" viewBox="0 0 1000 8">
  <rect class="all" width="1000" height="8" />
  <rect class="answered" width={width(answered)} height="8" />
  <rect class="settled" width={width(settled)} height="8" />
</svg>

<style>
  svg { border-radius: 4px; min-width: 4rem; overflow: hidden }
  .all { fill: var(--hairline) }
  .answered { fill: var(--running); opacity: 0.35 }
  .settled { fill: var(--running) }
</style>
