<script lang="ts">
  // A word, and on asking what it means: the text of /docs/scores. The texts are loaded then, which keeps the first load small.
  import type { Term } from '../../lib/definitions.ts';
  import Marked from './Marked.svelte';
  import Popover from './Popover.svelte';
  let { term, text }: { term: Term; text: string } = $props();

  let is_wanted = $state(false);
</script>

<Popover onopen={() => (is_wanted = true)}>
  {#snippet word()}{text}{/snippet}
  {#if is_wanted}
    {#await import('../../lib/definitions.ts') then { kDefinitions }}
      <strong>{kDefinitions[term][0]}</strong>
      <span><Marked text={kDefinitions[term][1]} /></span>
    {:catch}<span>The definition could not be loaded. Reload the page.</span>{/await}
  {/if}
  <a href="/docs/scores#{term}">More</a>
</Popover>
