<script lang="ts">
  // A generated text with its extracted answer marked.
  import type { Schemas } from '../../lib/api.ts';
  // `right` colours the mark like its verdict. A search match has none.
  let { text, right = null }: { text: Schemas['MarkedText']; right?: boolean | null | undefined } = $props();
</script>

{text.before}{#if text.answer !== ''}<mark class={{ 'is-right': right === true, 'is-wrong': right === false }}>{text.answer}</mark>{/if}{text.after}

<style>
  mark { --tone: var(--link); background: color-mix(in srgb, var(--tone) 12%, var(--card)); color: var(--text); font-weight: 600; box-shadow: inset 0 -2px var(--tone); padding-inline: 0.1em }
  .is-right { --tone: var(--settled) }
  .is-wrong { --tone: var(--failed); font-weight: inherit }
</style>
