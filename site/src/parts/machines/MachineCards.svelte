<script lang="ts">
  // A small pool: a card a machine, with what it does and gave.
  import type { Schemas } from '../../lib/api.ts';
  import { counted, rate, short } from '../../lib/format.ts';
  import { machine_standing, without_job } from '../../lib/words.ts';
  import Shape from '../display/Shape.svelte';
  let { machines }: { machines: Schemas['Machine'][] } = $props();

  const does = (machine: Schemas['Machine']) => (machine.job && machine.state === 'computing' ? `evaluating ${machine.job.label ?? machine.job.model}` : without_job(machine));
</script>

<ul class="plain-list">
  {#each machines as machine (machine.machine)}
    <li>
      <a href="/machines/{machine.machine}">
        <span class="row"><Shape of={machine.state} />{#if machine.host}<bdi class="strong cut" title={short(machine.machine)}>{machine.host}</bdi>{:else}<span class="mono strong">{short(machine.machine)}</span>{/if}<span class="second small-text">{machine_standing(machine)}</span></span>
        <span class="does" title={does(machine)}>{does(machine)}</span>
        <span class="caption">{machine.items_per_s ? `${rate(machine.items_per_s)} items/s` : machine.items_day ? `${counted(machine.items_day, 'item')} in 24 hours` : machine.stores === 'yes' && machine.state !== 'storing' ? 'also holds job records' : ' '}</span>
      </a>
    </li>
  {/each}
</ul>

<style>
  ul { display: grid; grid-template-columns: repeat(auto-fill, minmax(11.5rem, 1fr)); gap: 0.5rem }
  li { min-width: 0 }
  a { display: flex; flex-direction: column; gap: 0.15rem; padding: 0.6rem 0.75rem; border: 1px solid var(--hairline); border-radius: 6px; color: var(--text); text-decoration: none; min-width: 0; height: 100% }
  a:hover { background: var(--selected) }
  .does { font-size: var(--size-13); color: var(--text-2); display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; line-clamp: 3; overflow: hidden; overflow-wrap: anywhere }
  .row { gap: 0.4rem }
</style>
