<script lang="ts">
  // The notes on a run or a score, as `muster results` prints them below its table.
  let { notes = [], title = 'Notes' }: { notes?: string[] | undefined; title?: string } = $props();
</script>

{#if notes.length > 0}
  <div class="notes small-text" role="note" aria-label={title}>
    <strong>{title}</strong>
    <ul>{#each notes as note, index (index)}<li dir="auto">{note}</li>{/each}</ul>
  </div>
{/if}

<style>
  .notes { border-left: 3px solid var(--waiting); padding-left: 0.75rem }
  ul { margin: 0.15rem 0 0; padding-left: 1.1rem }
</style>
