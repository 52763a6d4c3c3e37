<script lang="ts">
  // A button that leads to the submit form, on a website that has one.
  import { session } from '../../lib/session.svelte.ts';
  const { model = '', text = 'Run an evaluation', primary = false }: { model?: string; text?: string; primary?: boolean } = $props();
</script>

{#if !session.is_local}<a class={['button', { primary }]} href={model === '' ? '/submit' : `/submit?model=${encodeURIComponent(model)}`}>{text}</a>{/if}
