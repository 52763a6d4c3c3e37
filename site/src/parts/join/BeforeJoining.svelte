<script lang="ts">
  // What a machine has to have before the command works there: the image, or the program.
  import Command from '../controls/Command.svelte';
  import type { Schemas } from '../../lib/api.ts';
  import { offered_processors } from '../../lib/join.ts';
  import { engine_image, image_file, type Engine } from '../../lib/engines/lent_engines.ts';
  let { kind, engine, files }: { kind: Schemas['JoinCommand']['kind']; engine: Engine; files: Schemas['Download'][] } = $props();
  const processors = $derived(offered_processors(files));
  const image = $derived(image_file(engine));
</script>

{#if kind === 'program' && processors.length > 0}
  <p>{engine === 'native' ? 'Run' : 'Then run'} this on the machine ({processors.join(' or ')}). <span class="second">The <a href="/join.sh" download>script</a> downloads muster, verifies its checksum and starts the worker.</span></p>
{:else if kind === 'docker' && files.some((file) => file.name === image)}
  <p>Download <a href="/downloads/{image}" download>{image}</a> to the machine and run this once:</p>
  <Command command="docker load -i {image}" />
  <p>Then start the worker:</p>
{:else}
  <p class="second">This command requires {kind === 'program' ? 'the muster binary' : `the ${engine_image(engine)} image`}, which is not available for download here. Ask the pool’s operator for it.</p>
{/if}
