<script lang="ts">
  // What a machine lends, and what that has cost its owner. Only the owner and operators get `usage`.
  import type { Schemas } from '../../lib/api.ts';
  import { decimal_bytes } from '../../lib/format.ts';
  import { span } from '../../lib/time.ts';
  import { hardware } from '../../lib/words.ts';
  const { machine }: { machine: Schemas['Machine'] } = $props();

  const usage = $derived(machine.usage);
  const lends = $derived([hardware(machine), usage?.hours ? `only during ${usage.hours}` : ''].filter((part) => part !== '').join(', '));
</script>

{#if lends !== '' || usage}
  <dl>
    {#if lends !== ''}<div><dt>Lends</dt><dd>{lends}</dd></div>{/if}
    {#if usage}
      <div><dt>Computing time</dt><dd>{span(usage.computed_s)}</dd></div>
      <div><dt>Models on disk</dt><dd>{decimal_bytes(usage.model_bytes)}{usage.disk_limit_bytes > 0 ? ` of ${decimal_bytes(usage.disk_limit_bytes)}` : ''}</dd></div>
      {#if usage.record_bytes > 0}<div><dt>Job records on disk</dt><dd>{decimal_bytes(usage.record_bytes)}</dd></div>{/if}
    {/if}
  </dl>
{/if}

<style>
  dl { display: flex; flex-wrap: wrap; gap: 0.5rem 2rem; margin: 0.25rem 0 }
  div { min-width: 0 }
  dt { color: var(--text-2); font-size: var(--size-13) }
  dd { margin: 0; overflow-wrap: anywhere }
</style>
