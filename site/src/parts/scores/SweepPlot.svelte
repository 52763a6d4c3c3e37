<script lang="ts">
  // A score over training steps, with its 95% confidence interval as a band. SweepTable has the same data as text.
  import { count, range, score } from '../../lib/format.ts';
  import { type PlottedSeries, score_scale, step_scale } from '../../lib/sweep.ts';
  import { capital, metric } from '../../lib/words.ts';
  import Notes from './Notes.svelte';
  let { series, marked, has_notes = true }: { series: PlottedSeries; marked: number | null; has_notes?: boolean } = $props();

  const kLeft = 48, kRight = 8, kTop = 8, kBottom = 44, kTickWidth = 56;  // Pixels.
  let width = $state(0), hovered = $state<number | null>(null);
  const height = $derived(width < 500 ? 240 : 300);
  const steps = $derived(step_scale(series.points.map((point) => point.step), Math.max(3, Math.min(10, Math.floor((width - kLeft) / kTickWidth)))));
  const scores = $derived(score_scale(series));
  const x = (step: number) => kLeft + steps.at(step) * (width - kLeft - kRight);
  const y = (value: number) => kTop + (1 - scores.at(value)) * (height - kTop - kBottom);
  const points = $derived(series.points.flatMap((point) => (point.value === null ? [] : [{ ...point, value: point.value }])));
  const bounded = $derived(points.flatMap(({ step, interval }) => (interval ? [{ step, ...interval }] : [])));
  const band = $derived([...bounded.map((one) => `${x(one.step)},${y(one.high)}`), ...bounded.map((one) => `${x(one.step)},${y(one.low)}`).reverse()].join(' '));
  const is_dense = $derived(points.length * 12 > width);
  const shown = $derived(points.find((point) => point.step === (hovered ?? marked)) ?? points.at(-1));
  const description = $derived(points.length === 0 ? 'No checkpoint has a score.'
    : `${series.task} goes from ${score(points[0]!.value)} at ${series.unit} ${count(points[0]!.step)} to ${score(points.at(-1)!.value)} at ${series.unit} ${count(points.at(-1)!.step)}. The table lists every checkpoint.`);

  function hover(event: PointerEvent & { currentTarget: Element }) {
    const at = event.clientX - event.currentTarget.getBoundingClientRect().left;
    hovered = [...points].sort((a, b) => Math.abs(x(a.step) - at) - Math.abs(x(b.step) - at))[0]?.step ?? null;
  }
</script>

<figure bind:clientWidth={width}>
  <p class="readout small-text" aria-hidden="true">
    {#if shown}
      <bdi class="second">{shown.name}</bdi>
      <span>{metric(series.metric, series.filter)} <strong>{score(shown.value)}</strong></span>
      {#if shown.interval}<span class="second">{range(shown.interval.low, shown.interval.high)}</span>{/if}
    {/if}
  </p>
  <svg width="100%" {height} role="img" aria-label={description} onpointermove={hover} onpointerdown={hover} onpointerleave={(event) => event.pointerType === 'mouse' && (hovered = null)}>
    {#if width > 0}
      {#each scores.ticks as tick (tick.value)}
        <line class="grid" x1={kLeft} x2={width - kRight} y1={y(tick.value)} y2={y(tick.value)} />
        <text x={kLeft - 8} y={y(tick.value) + 4} text-anchor="end">{tick.text}</text>
      {/each}
      <line class="axis" x1={kLeft} x2={width - kRight} y1={height - kBottom} y2={height - kBottom} />
      {#each steps.ticks as tick (tick.value)}
        <line class="axis" x1={x(tick.value)} x2={x(tick.value)} y1={height - kBottom} y2={height - kBottom + 4} />
        <text x={x(tick.value)} y={height - kBottom + 18} text-anchor="middle">{tick.text}</text>
      {/each}
      <text x={(kLeft + width - kRight) / 2} y={height - 5} text-anchor="middle">{capital(series.unit)}{steps.is_log ? ' (logarithmic)' : ''}</text>
      <polygon class="band" points={band} />
      {#if series.chance !== null}<line class="chance" x1={kLeft} x2={width - kRight} y1={y(series.chance)} y2={y(series.chance)} />{/if}
      {#each bounded as one (one.step)}
        {#if !is_dense || one.step === shown?.step}<line class="whisker" x1={x(one.step)} x2={x(one.step)} y1={y(one.low)} y2={y(one.high)} />{/if}
      {/each}
      <polyline points={points.map((point) => `${x(point.step)},${y(point.value)}`).join(' ')} />
      {#each points as point (point.step)}<circle class="dot" cx={x(point.step)} cy={y(point.value)} r={is_dense ? 1.5 : 3.5} />{/each}
      {#if shown}<circle class="ring" cx={x(shown.step)} cy={y(shown.value)} r="7" />{/if}
    {/if}
  </svg>
  <figcaption class="caption">
    {bounded.length > 0 ? 'Shaded: 95% confidence interval.' : 'This metric has no confidence interval.'}
    {#if series.chance !== null}Dotted line: chance level.{/if}
    {#if !series.higher_is_better}Lower is better.{/if}
    {#if scores.is_log}The score axis is logarithmic.{/if}
  </figcaption>
</figure>
{#if shown && has_notes}<Notes notes={shown.notes} title="Notes on {shown.name}" />{/if}

<style>
  figure { margin: 0; min-width: 0 }
  svg { overflow: visible }
  figcaption { margin-top: 0.5rem }
  .readout { display: flex; flex-wrap: wrap; justify-content: flex-end; gap: 0 0.75rem; min-height: 1.25rem }
  text { font: 400 var(--size-12) var(--sans); fill: var(--text-3) }
  .grid { stroke: var(--hairline); stroke-opacity: 0.6 }
  .axis { stroke: var(--control) }
  .band { fill: var(--running); opacity: 0.17 }
  .whisker { stroke: var(--running); stroke-opacity: 0.5 }
  .chance { stroke: var(--text-3); stroke-width: 1.25; stroke-dasharray: 1.5 2.5 }
  polyline { fill: none; stroke: var(--running); stroke-width: 2; stroke-linejoin: round }
  .dot { fill: var(--running) }
  .ring { fill: none; stroke: var(--text); stroke-width: 1.5 }
</style>
