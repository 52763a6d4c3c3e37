<script lang="ts">
  // A generated text with its extracted answer marked.
  import type { Schemas } from '../../lib/api.ts';
  let { text }: { text: Schemas['MarkedText'] } = $props();
</script>

{text.before}{#if text.answer !== ''}<mark>{text.answer}</mark>{/if}{text.after}

<style>
  mark { background: var(--selected); color: var(--text); font-weight: 600; box-shadow: inset 0 -2px var(--link); padding-inline: 0.1em }
</style>
