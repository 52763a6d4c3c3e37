<script lang="ts">
  // What a lender may choose before copying the join command.
  import Field from '../controls/Field.svelte';
  import type { Schemas } from '../../lib/api.ts';
  import { limit_problem, type JoinChoices, type Limits } from '../../lib/join.ts';
  let { choices = $bindable(), kind }: { choices: JoinChoices; kind: Schemas['JoinCommand']['kind'] } = $props();

  const fields: { name: keyof Limits; label: string; placeholder: string; hint?: string }[] = [
    { name: 'threads', label: 'Threads', placeholder: 'All' },
    { name: 'memory', label: 'Memory (GB)', placeholder: 'All' },
    { name: 'disk', label: 'Disk (GB)', placeholder: 'No limit' },
    { name: 'hours', label: 'Hours', placeholder: 'Always', hint: 'Such as 18:00-08:00' },
  ];
</script>

{#if kind === 'program'}
  <label class="option"><input type="checkbox" bind:checked={choices.service} /> Run in the background and after reboots (systemd)</label>
{/if}
<fieldset class="stack tight">
  <legend><h3>Limits</h3></legend>
  <div class="limits">
    {#each fields as { name, ...field } (name)}
      <Field {...field} bind:value={choices.limits[name]} problem={limit_problem(name, choices.limits[name])} inputmode={name === 'hours' ? 'text' : 'numeric'} autocomplete="off" />
    {/each}
  </div>
</fieldset>

<style>
  h3 { margin: 0 0 0.5rem }
  .limits { display: grid; grid-template-columns: repeat(auto-fit, minmax(8rem, 1fr)); gap: 0.75rem }
  .limits :global(input) { width: 100%; min-width: 0 }
  .option { display: flex; gap: 0.75rem; align-items: center; color: var(--text); font-size: var(--size-15); padding: 0.35rem 0 }
  .option input { flex: none }
</style>
