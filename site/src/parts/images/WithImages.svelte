<script lang="ts">
  // A user's text, with an image at each marker.
  import { split_at_images, type RunOfImage } from './images.ts';
  import Picture from './Picture.svelte';
  let { text, runs, is_small = false, is_link = true }: { text: string; runs: RunOfImage[]; is_small?: boolean; is_link?: boolean } = $props();
</script>

{#each split_at_images(text) as piece, index (index)}{#if piece.digest === undefined}{piece.text}{:else}<Picture digest={piece.digest} {runs} {is_small} {is_link} />{/if}{/each}
