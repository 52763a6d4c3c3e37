<script lang="ts">
  // A word, and on asking what it means: the text of /docs/scores.
  import { kDefinitions, type Term } from '../../lib/definitions.ts';
  import Marked from './Marked.svelte';
  import Popover from './Popover.svelte';
  let { term, text }: { term: Term; text?: string } = $props();
  const definition = $derived(kDefinitions[term]);
</script>

<Popover>
  {#snippet word()}{text ?? definition[0].toLowerCase()}{/snippet}
  <strong>{definition[0]}</strong>
  <span><Marked text={definition[1]} /></span>
  <a href="/docs/scores#{term}">More</a>
</Popover>
