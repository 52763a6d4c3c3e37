<script lang="ts">
  // How many machines do what: each a link to the list that has just so many rows.
  import type { Schemas } from '../../lib/api.ts';
  import { count } from '../../lib/format.ts';
  import { machine_state } from '../../lib/words.ts';
  import Shape from '../display/Shape.svelte';
  let { counts }: { counts: Schemas['MachineCounts'] } = $props();
  const states = ['computing', 'storing', 'idle', 'paused', 'coordinating', 'quarantined', 'away'] as const;
</script>

<ul class="plain-list">
  {#each states.filter((state) => (counts[state] ?? 0) > 0) as state (state)}
    <li><a href="/machines?state={state}"><Shape of={state} />{machine_state(state)} <strong>{count(counts[state] ?? 0)}</strong></a></li>
  {/each}
</ul>

<style>
  ul { display: flex; flex-wrap: wrap; gap: 0.25rem 1rem; font-size: var(--size-13) }
  a { display: inline-flex; align-items: center; gap: 0.4rem; color: var(--text-2); padding: 0.2rem 0; min-height: 1.5rem }
  strong { color: var(--text) }
</style>
