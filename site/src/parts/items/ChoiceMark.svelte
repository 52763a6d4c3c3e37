<script lang="ts">
  // Marks the correct choice with a tick and a wrongly chosen one with a cross. Other choices get no mark.
  import Cell from './Cell.svelte';

  let { chosen, correct }: { chosen: boolean; correct: boolean } = $props();
</script>

{#if correct}
  <span class="mark correct"><Cell look="right" />{chosen ? 'Chosen, right' : 'Right answer'}</span>
{:else if chosen}
  <span class="mark wrong"><Cell look="wrong" />Chosen, wrong</span>
{/if}

<style>
  .mark { display: inline-flex; align-items: baseline; gap: 0.35rem; font-weight: 600; white-space: nowrap }
  .correct { color: var(--settled) }
  .wrong { color: var(--failed) }
</style>
