<script lang="ts">
  // A dot with a line, on an axis that a whole column shares: never a bar from zero. Thin line 95 %, thick line 50 %;
  // chance dotted, the best row's interval as a band. Hollow: a part of the benchmark only. A square: no interval known.
  import type { Schemas } from '../../lib/api.ts';
  import { type Axis, place } from '../../lib/scale.ts';
  let { axis, value, interval, chance = null, best = null, hollow = false, height = 20, zero = false }: {
    axis: Axis; value: number | null; interval: Pick<Schemas['Interval'], 'low' | 'high'> & Partial<Schemas['Interval']> | null; chance?: number | null;
    best?: Schemas['Interval'] | null; hollow?: boolean; height?: number; zero?: boolean;
  } = $props();

  // Drawn in percents of the width, so that no script measures anything.
  const x = (at: number) => `${(1.5 + place(axis, at) * 97).toFixed(2)}%`;
  const width = (low: number, high: number) => `${((place(axis, high) - place(axis, low)) * 97).toFixed(2)}%`;
  const middle = $derived(height / 2);
</script>

<svg width="100%" {height} aria-hidden="true">
  {#if best}<rect class="best" x={x(best.low)} width={width(best.low, best.high)} y="0" {height} />{/if}
  {#if chance !== null && chance >= axis.low && chance <= axis.high}<line class="chance" x1={x(chance)} x2={x(chance)} y1="0" y2={height} />{/if}
  {#if zero}<line class="zero" x1={x(0)} x2={x(0)} y1="0" y2={height} />{/if}
  {#if interval}
    <line class="thin" x1={x(interval.low)} x2={x(interval.high)} y1={middle} y2={middle} />
    {#if interval.low_50 != null && interval.high_50 != null}
      <line class="thick" x1={x(interval.low_50)} x2={x(interval.high_50)} y1={middle} y2={middle} />
    {/if}
    {#each [interval.low, interval.high] as end, side (side)}<line class="thin" x1={x(end)} x2={x(end)} y1={middle - 3.5} y2={middle + 3.5} />{/each}
  {/if}
  {#if value !== null}
    {#if interval || hollow}<circle class={hollow ? 'hollow' : 'dot'} cx={x(value)} cy={middle} r={hollow ? 3.5 : 4} />
    {:else}<svg x={x(value)} y={middle - 3.5} overflow="visible"><rect class="dot" x="-3.5" width="7" height="7" /></svg>{/if}
  {/if}
</svg>

<style>
  svg { overflow: visible }
  .best { fill: var(--link); opacity: 0.1 }
  .chance { stroke: var(--text-3); stroke-width: 1.25; stroke-dasharray: 1.5 2.5 }
  .zero { stroke: var(--text-2); stroke-width: 1 }
  .thin { stroke: var(--text-2); stroke-width: 1.25 }
  .thick { stroke: var(--text-2); stroke-width: 3.5 }
  .dot { fill: var(--text) }
  .hollow { fill: var(--card); stroke: var(--text); stroke-width: 1.5 }
</style>
