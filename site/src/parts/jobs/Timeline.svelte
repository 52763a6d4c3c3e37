<script lang="ts">
  // When each machine worked on a finished run, and what limited the run.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { axis_time, busy_path, busy_percent } from './timeline.ts';
  import { capital } from '../../lib/words.ts';
  import MachineName from '../display/MachineName.svelte';
  let { timeline }: { timeline: Schemas['Timeline'] } = $props();

  const kFirstRows = 8;
  let shows_all = $state(false);
  const rows = $derived(shows_all ? timeline.rows : timeline.rows.slice(0, kFirstRows));
  const slots = $derived(timeline.rows[0]?.busy.length ?? 0);
  const gaps = $derived(timeline.interruptions ?? []);
</script>

<section class="card stack tight" id="timeline">
  <h2>Timeline</h2>
  <p>{timeline.machines === 0 ? 'No machine was needed.' : `${counted(timeline.machines, 'machine')} answered.`} {capital(timeline.limit)}</p>
  {#if rows.length > 0}
    <table class="table">
      <thead>
        <tr>
          <th class="machine">Machine</th>
          <th><span class="visually-hidden">Work over time</span><span class="axis caption"><span>0</span> <span>{axis_time(slots * timeline.slot_ms)}</span></span></th>
          <th class="right number wide">Busy</th><th class="right number">Answers</th>
        </tr>
      </thead>
      <tbody>
        {#each rows as row, i (i)}
          <tr>
            <td><a href="/machines/{row.machine}"><MachineName machine={row.machine} /></a></td>
            <td>
              <svg viewBox="0 0 {slots} 100" width="100%" height="16" preserveAspectRatio="none" role="img" aria-label="Busy for {busy_percent(row.busy)}% of the run">
                {#each gaps as gap, g (g)}<rect x={gap.offset_ms / timeline.slot_ms} width={gap.length_ms / timeline.slot_ms} height="100" />{/each}
                <path d={busy_path(row.busy)} />
              </svg>
              {#if row.failures > 0}<span class="caption">{counted(row.failures, 'lease')} failed or expired</span>{/if}
            </td>
            <td class="right wide">{busy_percent(row.busy)}%</td><td class="right">{count(row.answers)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    <p class="caption">A bar is filled while the machine had items to compute.{timeline.machines > rows.length ? ` These are the ${rows.length} machines with the most answers.` : ''}</p>
    {#if gaps.length > 0}
      <ul class="plain-list caption" aria-label="Interruptions">
        {#each gaps as gap, g (g)}<li><span class="swatch"></span>After {axis_time(gap.offset_ms)}, {gap.kind === 'server' ? 'the server was down' : 'the job had no coordinator'} for {axis_time(gap.length_ms)}.</li>{/each}
      </ul>
    {/if}
    {#if timeline.rows.length > kFirstRows}
      <p class="no-print"><button class="small" aria-expanded={shows_all} onclick={() => (shows_all = !shows_all)}>Show {shows_all ? kFirstRows : timeline.rows.length} machines</button></p>
    {/if}
  {/if}
</section>

<style>
  h2 { margin: 0 }
  .table { table-layout: fixed }
  .table td { vertical-align: middle }
  .machine { width: 8rem }
  .number { width: 4.25rem }
  .axis { display: flex; justify-content: space-between; font-weight: 400 }
  svg { display: block; background: var(--sunken) }
  rect { fill: var(--waiting); opacity: 0.35 }
  .swatch { display: inline-block; width: 0.7rem; height: 0.7rem; margin-right: 0.4rem; background: var(--waiting); opacity: 0.35 }
  path { fill: var(--settled) }
  @media (max-width: 639px) { .wide { display: none } .machine { width: 5.5rem } }
</style>
