<script lang="ts">
  // The axis of a column of intervals: its round values, where Interval puts them.
  import { type Axis, place, tick_text, ticks } from '../../lib/scale.ts';
  // The labels are the values times `factor`.
  let { axis, most = 4, factor = 1 }: { axis: Axis; most?: number; factor?: number } = $props();
  // A text needs 40 px, or it runs into the next one: on a phone there are fewer.
  let width = $state(0);
  const fits = $derived(width === 0 ? most : Math.max(2, Math.min(most, Math.floor(width / 40))));
  const values = $derived(ticks(axis, fits));
  const x = (at: number) => `${(1.5 + place(axis, at) * 97).toFixed(2)}%`;
  // A text at the very edge ends there, so that it is not cut.
  const anchor = (at: number) => (place(axis, at) * width < 4 ? 'start' : (1 - place(axis, at)) * width < 4 ? 'end' : 'middle');
</script>

<div bind:clientWidth={width}><svg width="100%" height="20" aria-hidden="true">
  {#each values as value (value)}
    <text x={x(value)} y="12" text-anchor={anchor(value)}>{tick_text(factor * value, values.map((one) => factor * one))}</text>
    <line x1={x(value)} x2={x(value)} y1="16" y2="20" />
  {/each}
</svg></div>

<style>
  svg { overflow: visible }
  text { font: 400 var(--size-12) var(--sans); fill: var(--text-3) }
  line { stroke: var(--control) }
</style>
