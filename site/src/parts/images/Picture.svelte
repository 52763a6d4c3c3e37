<script lang="ts">
  // One image, from the first of `runs` that has it. Within another control, it must not be a link to its file.
  import { with_base } from '../../lib/access/base.ts';
  import { with_link_keys } from '../../lib/access/link_keys.ts';
  import { kNoImage, type RunOfImage } from './images.ts';
  let { digest, runs, is_small = false, is_link = true }: { digest: string; runs: RunOfImage[]; is_small?: boolean; is_link?: boolean } = $props();

  let failed = $state<string[]>([]);
  const urls = $derived(runs.map(({ job, run }) => with_base(with_link_keys(`/api/v1/jobs/${job}/runs/${run}/images/${digest}`))));
  const url = $derived(urls.find((one) => !failed.includes(one)));
</script>

{#snippet image(src: string)}<img loading="lazy" decoding="async" {src} alt="Part of the question" onerror={() => failed.push(src)} />{/snippet}

{#if url === undefined}<span class="second" title="<image:{digest}>">{kNoImage}</span>
{:else if is_link}<a href={url} class={is_small ? 'thumbnail' : 'figure'} title="Open the full image">{@render image(url)}</a>
{:else}<span class={is_small ? 'thumbnail' : 'figure'}>{@render image(url)}</span>{/if}

<style>
  /* The engine also puts a transparent image on white. */
  img { display: block; background: #fff; border: 1px solid var(--hairline); border-radius: 4px }
  a { cursor: zoom-in }
  .figure { display: block; width: fit-content; margin-block: 0.25rem }
  .figure img { min-width: 1.5rem; min-height: 1.5rem; max-width: 100%; max-height: var(--image-height, 24rem); object-fit: contain }
  /* The size is fixed, so that a list does not move while its images arrive. */
  .thumbnail { display: inline-block; vertical-align: middle; margin-inline-end: 0.35rem }
  .thumbnail img { width: 3.5rem; height: 2.5rem; object-fit: contain }
</style>
