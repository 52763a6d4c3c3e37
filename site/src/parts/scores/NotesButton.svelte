<script lang="ts">
  // The notes on a score in a table or a list, where Notes has no room.
  import { counted } from '../../lib/format.ts';
  import Popover from '../display/Popover.svelte';
  let { notes = [], about }: { notes?: string[] | undefined; about: string } = $props();
</script>

{#if notes.length > 0}
  <span class="notes">
    <Popover>
      {#snippet word()}{counted(notes.length, 'note')}<span class="visually-hidden">&nbsp;on {about}</span>{/snippet}
      {#each notes as note, index (index)}<span dir="auto">{note}</span>{/each}
    </Popover>
  </span>
{/if}

<style>
  .notes { color: var(--waiting); font-size: var(--size-12); font-weight: 600 }
</style>
