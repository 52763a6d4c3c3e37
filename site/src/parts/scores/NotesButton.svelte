<script lang="ts">
  // The notes on a score in a table or a list, where Notes has no room. `warns`: one of them changes how the score should be read.
  import { counted } from '../../lib/format.ts';
  import Popover from '../display/Popover.svelte';
  let { notes = [], about, warns = false }: { notes?: string[] | undefined; about: string; warns?: boolean | undefined } = $props();
</script>

{#if notes.length > 0}
  <span class={['notes', warns && 'warns']}>
    <Popover>
      {#snippet word()}{counted(notes.length, 'note')}<span class="visually-hidden">&nbsp;on {about}</span>{/snippet}
      {#each notes as note, index (index)}<span dir="auto">{note}</span>{/each}
    </Popover>
  </span>
{/if}

<style>
  .notes { color: var(--text-2); font-size: var(--size-12) }
  .warns { color: var(--waiting); font-weight: 600 }
</style>
