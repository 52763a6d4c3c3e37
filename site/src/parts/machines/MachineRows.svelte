<script lang="ts">
  import type { Schemas } from '../../lib/api.ts';
  import { count, kNone, short } from '../../lib/format.ts';
  import { task_names } from '../../lib/task_tree.ts';
  import { hardware, machine_standing, run_path, without_job } from '../../lib/words.ts';
  import Definition from '../display/Definition.svelte';
  import StateWord from './StateWord.svelte';
  let { machines }: { machines: Schemas['Machine'][] } = $props();
</script>

<table class="table">
  <thead>
    <tr>
      <th><Definition term="machine" text="Machine" /></th><th><Definition term="state" text="State" /></th><th class="what"><Definition term="does" text="Activity" /></th>
      <th class="right"><Definition term="items_day" text="Items (24 h)" /></th><th class="right wide"><Definition term="agreed" text="Agreed" /></th><th class="right wide"><Definition term="strikes" text="Strikes" /></th>
      <th class="wide"><Definition term="hardware" text="Hardware" /></th><th class="wide"><Definition term="version" text="Version" /></th>
    </tr>
  </thead>
  <tbody>
    {#each machines as machine (machine.machine)}
      <tr>
        <td><a class="mono" href="/machines/{machine.machine}" data-row>{short(machine.machine)}</a>{#if machine.host}{' '}<bdi class="host">{machine.host}</bdi>{/if}{#if machine.label}{' '}<span class="second" dir="auto">{machine.label}</span>{/if}</td>
        <td><StateWord of={machine.state} word={machine_standing(machine)} /></td>
        <td class="what"><span class="sentence second">{#if machine.job}<a href={run_path(machine.job.job, machine.job.run)}><bdi>{machine.job.label ?? machine.job.model}</bdi></a> {task_names(machine.job)}{:else}{without_job(machine)}{/if}</span></td>
        <td class="right day">{machine.items_day === undefined ? kNone : count(machine.items_day)}</td>
        <td class="right wide">{count(machine.agreed)}</td>
        <td class="right wide">{machine.strikes}</td>
        <td class="wide second">{hardware(machine) || kNone}</td>
        <td class="wide second">{machine.version}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .what { width: 34% }
  .host { overflow-wrap: anywhere }
  .sentence { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
  @media (max-width: 1023px) { .wide { display: none } }
  @media (max-width: 639px) {
    thead { display: none }
    .table, tbody { display: block }
    tr { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: 0.1rem 0.75rem; padding: 0.5rem 0; border-bottom: 1px solid var(--hairline) }
    .table td { display: block; border: 0; padding: 0; height: auto; width: auto }
    .table td.what { grid-column: 1; grid-row: 2 }
    .table td.day { grid-column: 2; grid-row: 2; color: var(--text-2) }
    .day::after { content: ' in 24 h' }
    a[data-row] { display: inline-block; min-height: 1.5rem }
    .table td:nth-child(2) { text-align: right }
    .sentence { -webkit-line-clamp: 3; line-clamp: 3 }
  }
  @media (max-width: 639px) { .table td.wide { display: none } }
</style>
