<script lang="ts">
  // A user's text, with the report's own copy of each image.
  import { kNoImage, split_at_images } from '../parts/images/images.ts';
  let { text, images }: { text: string; images: Record<string, string> } = $props();
</script>

{#each split_at_images(text) as piece, index (index)}{#if piece.digest === undefined}{piece.text}{:else if images[piece.digest]}<img src={images[piece.digest]} alt="Part of the question" />{:else}{kNoImage}{/if}{/each}

<style>
  img { display: inline-block; max-width: 100%; max-height: 11rem; margin: 0.25rem 0.5rem 0.25rem 0; border: 1px solid var(--hairline); border-radius: 4px; vertical-align: middle }
</style>
