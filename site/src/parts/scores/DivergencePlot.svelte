<script lang="ts">
  // Each model's KL divergence from the baseline against its size. RankingTable has the same data as text.
  import type { Schemas } from '../../lib/api.ts';
  import { decimal_bytes } from '../../lib/format.ts';
  import { axis_of, place, ticks } from '../../lib/scale.ts';
  import { decades, distinct_names, kLeastDivergence, label_heights } from './divergence.ts';
  let { rows }: { rows: Schemas['RankedRow'][] } = $props();

  const kLeft = 64, kRight = 12, kTop = 24, kBottom = 44, kTickWidth = 72, kLetter = 7, kHeight = 280;  // Pixels.
  let width = $state(0);
  const points = $derived(rows.flatMap(({ index, bytes, divergence }) => (divergence && bytes !== null ? [{ index, bytes, ...divergence }] : [])));
  const names = $derived(distinct_names(points.map((point) => point.model)));
  const sizes = $derived(axis_of(points.map((point) => point.bytes)));
  const powers = $derived(decades(points.flatMap(({ value, interval }) => [value, interval?.high ?? value])));
  const levels = $derived(Array.from({ length: powers.high - powers.low + 1 }, (_, i) => powers.low + i));
  const x = (bytes: number) => kLeft + place(sizes, bytes) * (width - kLeft - kRight);
  const y = (value: number) => kTop + (1 - place(powers, Math.log10(Math.max(value, kLeastDivergence)))) * (kHeight - kTop - kBottom);
  const heights = $derived(label_heights(points.map((point) => ({ x: x(point.bytes), y: y(point.value) })), kLetter * Math.max(...names.map((name) => name.length + 2))));
</script>

{#if points.length > 0}
  <figure bind:clientWidth={width}>
    <svg width="100%" height={kHeight} role="img" aria-label="The KL divergence of each model against its size. The table lists the values.">
      {#if width > 0}
        <text x="0" y="10">KL divergence (logarithmic)</text>
        {#each levels as level (level)}
          <line class="grid" x1={kLeft} x2={width - kRight} y1={y(10 ** level)} y2={y(10 ** level)} />
          <text x={kLeft - 8} y={y(10 ** level) + 4} text-anchor="end">{(10 ** level).toFixed(Math.max(0, -level))}</text>
        {/each}
        <line class="axis" x1={kLeft} x2={width - kRight} y1={kHeight - kBottom} y2={kHeight - kBottom} />
        {#each ticks(sizes, Math.max(3, Math.floor((width - kLeft) / kTickWidth))) as tick (tick)}
          <line class="axis" x1={x(tick)} x2={x(tick)} y1={kHeight - kBottom} y2={kHeight - kBottom + 4} />
          <text x={x(tick)} y={kHeight - kBottom + 18} text-anchor={x(tick) > width - 40 ? 'end' : 'middle'}>{decimal_bytes(tick)}</text>
        {/each}
        <text x={(kLeft + width - kRight) / 2} y={kHeight - 5} text-anchor="middle">Size</text>
        {#each points as point, i (point.index)}
          {@const at = x(point.bytes)}
          {@const side = at > (kLeft + width) / 2 ? -1 : 1}
          {#if point.interval}<line class="whisker" x1={at} x2={at} y1={y(point.interval.low)} y2={y(point.interval.high)} />{/if}
          <circle class={point.is_lower_bound ? 'hollow' : 'dot'} cx={at} cy={y(point.value)} r="3.5" />
          <text class="name" x={at + 8 * side} y={heights[i]! + 4} text-anchor={side < 0 ? 'end' : 'start'}>{names[i]}</text>
        {/each}
      {/if}
    </svg>
    <figcaption class="caption">
      Lower and further left is better. Lines: 95% confidence intervals.{points.some((point) => point.is_lower_bound) ? ' Hollow: a lower bound.' : ''}
    </figcaption>
  </figure>
{/if}

<style>
  figure { margin: 0.5rem 0 0; min-width: 0; max-width: 48rem }
  figcaption { margin-top: 0.5rem }
  text { font: 400 var(--size-12) var(--sans); fill: var(--text-3) }
  .name { fill: var(--text) }
  .grid { stroke: var(--hairline); stroke-opacity: 0.6 }
  .axis { stroke: var(--control) }
  .whisker { stroke: var(--running); stroke-width: 1.5 }
  .dot { fill: var(--running) }
  .hollow { fill: var(--card); stroke: var(--running); stroke-width: 1.5 }
</style>
