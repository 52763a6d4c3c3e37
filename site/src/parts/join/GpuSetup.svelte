<script lang="ts">
  // What a machine needs before the join command can use its GPUs.
  import type { Schemas } from '../../lib/api.ts';
  import { kEngineInstall, kGpuImage } from '../../lib/join.ts';
  import Command from '../controls/Command.svelte';
  let { kind, files }: { kind: Schemas['JoinCommand']['kind']; files: Schemas['Download'][] } = $props();

  const has_wheel = $derived(files.some((file) => /^muster-.*\.whl$/.test(file.name)));
</script>

{#if kind === 'docker'}
  <p>GPUs need the NVIDIA Container Toolkit and the image {kGpuImage}. <span class="second">Ask the pool’s operator for that image.</span></p>
{:else}
  <p>GPUs need the transformers engine (about 3 GB, Python 3.11 or newer). {has_wheel ? 'Download muster’s wheel below' : 'Ask the pool’s operator for muster’s wheel'}, and run this once in its folder:</p>
  <Command command={kEngineInstall} />
{/if}
