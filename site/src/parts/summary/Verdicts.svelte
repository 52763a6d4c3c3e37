<script lang="ts">
  // A summary's headline.
  import type { Schemas } from '../../lib/api.ts';
  let { verdicts }: { verdicts: Schemas['Summary']['verdicts'] } = $props();
</script>

{#each verdicts as { text, trend }, index (index)}<p class={['verdict', trend]}><bdi>{text}</bdi></p>{/each}

<style>
  .verdict { font-size: var(--size-17); font-weight: 600; max-width: 110ch }
  .better { color: var(--settled) }
  .worse { color: var(--failed) }
  .mixed { color: var(--waiting) }
</style>
