<script lang="ts">
  // A machine's host name for operators, and its short id for everyone else.
  import { short } from '../../lib/format.ts';
  import { host_of, load_hosts } from './hosts.svelte.ts';
  let { machine }: { machine: string } = $props();
  $effect(() => void load_hosts());
  const host = $derived(host_of(machine));
</script>

{#if host}<bdi title={short(machine)}>{host}</bdi>{:else}<span class="mono">{short(machine)}</span>{/if}

<style>
  bdi { overflow-wrap: anywhere }
</style>
