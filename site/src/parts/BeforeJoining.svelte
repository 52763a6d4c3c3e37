<script lang="ts">
  // What a machine has to have before the command works there: the image, or the program.
  import Command from './Command.svelte';
  import type { Schemas } from '../lib/api.ts';
  import { kJoinFiles } from '../lib/join.ts';
  let { kind, files }: { kind: Schemas['JoinCommand']['kind']; files: Schemas['Download'][] } = $props();
  // As ./dev package names them.
  const needs = $derived(kind === 'program'
    ? { what: 'the muster binary', file: kJoinFiles.program, command: `tar xzf ${kJoinFiles.program}; PATH="$PWD/muster/bin:$PATH"` }
    : { what: 'the muster-worker image', file: kJoinFiles.docker, command: `docker load < ${kJoinFiles.docker}` });
</script>

{#if files.some((file) => file.name === needs.file)}
  <p>Download <a href="/downloads/{needs.file}" download>{needs.file}</a> to the machine and run this once:</p>
  <Command command={needs.command} />
  <p>Then start the worker:</p>
{:else}
  <p class="second">This command requires {needs.what}, which is not available for download here. Ask the pool’s operator for it.</p>
{/if}
