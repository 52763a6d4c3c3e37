<script lang="ts">
  // What a machine does now, or why it does nothing.
  import type { Schemas } from '../../lib/api.ts';
  import { task_names } from '../../lib/task_tree.ts';
  import { capital, machine_state, run_path, without_job } from '../../lib/words.ts';
  import When from '../display/When.svelte';
  const { machine }: { machine: Schemas['Machine'] } = $props();

  const is_paused = $derived(machine.paused === true && !machine.leaving && machine.state !== 'removed');
  const has_other_cause = $derived(machine.state === 'away' || machine.state === 'quarantined');
</script>

{#snippet until()}{#if machine.paused_until_ms === undefined}until it is resumed{:else}until <When ms={machine.paused_until_ms} how="local" />{/if}{/snippet}

{#if is_paused && !has_other_cause}
  Paused {@render until()}: it {machine.state === 'coordinating' ? 'takes no job' : 'computes nothing'}{machine.stores === 'no' ? '' : ', but keeps its job records'}
{:else}
  {capital(machine_state(machine.state))}{#if machine.leaving && machine.state !== 'removed'}, leaving{:else if is_paused}, paused {@render until()}{/if}{#if machine.job}: evaluating <a href={run_path(machine.job.job, machine.job.run)}><bdi>{machine.job.label ?? machine.job.model}</bdi></a> on {task_names(machine.job)}{:else}: {without_job(machine)}{/if}
{/if}
