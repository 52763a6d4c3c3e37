<script lang="ts">
  // A score over training steps, with its 95% confidence interval as a band. SweepTable has the same data as text.
  import { count } from '../../lib/format.ts';
  import { type Curve, type PlottedSeries, score_scale, series_unit, step_scale } from '../../lib/sweep.ts';
  import { capital, metric } from '../../lib/words.ts';
  import Notes from './Notes.svelte';
  // `curves` are named trainings, which replace the points of `series`.
  let { series, curves, marked, has_notes = true }: { series: PlottedSeries; curves?: Curve[]; marked: number | null; has_notes?: boolean } = $props();

  const kLeft = 48, kRight = 8, kTop = 8, kBottom = 44, kTickWidth = 56;  // Pixels.
  const kMaxBands = 3;
  let width = $state(0), hovered = $state<number | null>(null);
  const height = $derived(width < 500 ? 240 : 300);
  const given = $derived(curves ?? [{ name: series.task, points: series.points }]);
  const all_points = $derived(given.flatMap((curve) => curve.points));
  const steps = $derived(step_scale([...new Set(all_points.map((point) => point.step))], Math.max(3, Math.min(10, Math.floor((width - kLeft) / kTickWidth)))));
  const scores = $derived(score_scale({ ...series, points: all_points })), unit = $derived(series_unit({ ...series, points: all_points }));
  const x = (step: number) => kLeft + steps.at(step) * (width - kLeft - kRight);
  const y = (value: number) => kTop + (1 - scores.at(value)) * (height - kTop - kBottom);
  const lines = $derived(given.map((curve, index) => {
    const points = curve.points.flatMap((point) => (point.value === null ? [] : [{ ...point, value: point.value }]));
    const bounded = points.flatMap(({ step, interval }) => (interval ? [{ step, ...interval }] : []));
    const band = [...bounded.map((one) => `${x(one.step)},${y(one.high)}`), ...bounded.map((one) => `${x(one.step)},${y(one.low)}`).reverse()].join(' ');
    const step = hovered ?? marked ?? Infinity;
    return { name: curve.name, index, points, bounded, band, is_dense: points.length * 12 > width, shown: points.findLast((point) => point.step <= step) ?? points[0] };
  }));
  const shown = $derived(lines[0]?.shown);
  const description = $derived(lines.map(({ name, points }) => (points.length === 0 ? 'No checkpoint has a score.'
    : `${name} goes from ${unit.score(points[0]!.value)} at ${series.unit} ${count(points[0]!.step)} to ${unit.score(points.at(-1)!.value)} at ${series.unit} ${count(points.at(-1)!.step)}.`)).join(' ') + ' The table lists every checkpoint.');

  function hover(event: PointerEvent & { currentTarget: Element }) {
    const at = event.clientX - event.currentTarget.getBoundingClientRect().left;
    hovered = lines.flatMap((line) => line.points).sort((a, b) => Math.abs(x(a.step) - at) - Math.abs(x(b.step) - at))[0]?.step ?? null;
  }
</script>

<figure bind:clientWidth={width}>
  {#if curves}
    <ul class="legend plain-list small-text">
      {#each lines as line (line.index)}
        <li>
          <svg class="line-{line.index}" width="28" height="10" aria-hidden="true"><polyline points="0,5 28,5" /></svg>
          <bdi class="cut strong" title={line.name}>{line.name}</bdi>
          {#if line.shown}<span class="no-wrap">{unit.score(line.shown.value)} <span class="second">at {series.unit} {count(line.shown.step)}</span></span>{/if}
        </li>
      {/each}
    </ul>
  {:else}
    <p class="readout small-text" aria-hidden="true">
      {#if shown}
        <bdi class="second">{shown.name}</bdi>
        <span>{metric(series.metric, series.filter)} <strong>{unit.score(shown.value)}</strong></span>
        {#if shown.interval}<span class="second">{unit.range(shown.interval)}</span>{/if}
      {/if}
    </p>
  {/if}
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
      {#if series.chance !== null}<line class="chance" x1={kLeft} x2={width - kRight} y1={y(series.chance)} y2={y(series.chance)} />{/if}
      {#each lines.toReversed() as line (line.index)}
        <g class="line-{line.index}" class:faint={lines.length > 1}>
          {#if line.index === 0 || lines.length <= kMaxBands}<polygon class="band" points={line.band} />{/if}
          {#each lines.length === 1 ? line.bounded : [] as one (one.step)}
            {#if !line.is_dense || one.step === shown?.step}<line class="whisker" x1={x(one.step)} x2={x(one.step)} y1={y(one.low)} y2={y(one.high)} />{/if}
          {/each}
          <polyline points={line.points.map((point) => `${x(point.step)},${y(point.value)}`).join(' ')} />
          {#each line.points as point (point.step)}<circle class="dot" cx={x(point.step)} cy={y(point.value)} r={line.is_dense ? 1.5 : 3.5} />{/each}
          {#if line.shown}<circle class="ring" cx={x(line.shown.step)} cy={y(line.shown.value)} r="7" />{/if}
        </g>
      {/each}
    {/if}
  </svg>
  <figcaption class="caption">
    {lines.some((line) => line.bounded.length > 0) ? `Shaded: 95% confidence interval${lines.length > kMaxBands ? ' of the first training' : ''}.` : 'This metric has no confidence interval.'}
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
  .legend { display: flex; flex-wrap: wrap; gap: 0.15rem 1.5rem; margin-bottom: 0.5rem }
  .legend li { display: flex; align-items: center; gap: 0.5rem; max-width: 100% }
  .line-0 { --line: var(--running); --dashes: none }
  .line-1 { --line: var(--failed); --dashes: 9 3 }
  .line-2 { --line: var(--settled); --dashes: 4 3 }
  .line-3 { --line: var(--waiting); --dashes: 10 3 2 3 }
  .line-4 { --line: var(--disagreed); --dashes: 18 5 }
  .line-5 { --line: var(--idle); --dashes: 4 6 }
  text { font: 400 var(--size-12) var(--sans); fill: var(--text-3) }
  .grid { stroke: var(--hairline); stroke-opacity: 0.6 }
  .axis { stroke: var(--control) }
  .band { fill: var(--line); opacity: 0.17 }
  .faint .band { opacity: 0.09 }
  .whisker { stroke: var(--line); stroke-opacity: 0.5 }
  .chance { stroke: var(--text-3); stroke-width: 1.25; stroke-dasharray: 1.5 2.5 }
  polyline { fill: none; stroke: var(--line); stroke-width: 2; stroke-dasharray: var(--dashes); stroke-linejoin: round }
  .dot { fill: var(--line) }
  .ring { fill: none; stroke: var(--text); stroke-width: 1.5 }
</style>
