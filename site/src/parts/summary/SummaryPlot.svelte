<script lang="ts">
  // The verdict, and each model's change from the first on one axis. The viewer, Compare and the report open on it.
  import type { Schemas } from '../../lib/api.ts';
  import Underscored from '../display/Underscored.svelte';
  import AxisLine from '../scores/AxisLine.svelte';
  import Interval from '../scores/Interval.svelte';
  import Notes from '../scores/Notes.svelte';
  import { kMaxModelsPerTask, type Line, summary_axis, summary_lines, summary_rows } from './summary_lines.ts';
  // `answers` is the address of a line's answers, if it has any.
  let { summary, answers, onopen }: { summary: Schemas['Summary']; answers: (line: Line) => string | undefined; onopen?: (task: string) => void } = $props();

  const kWords = { unclear: '', better: 'better', worse: 'worse', mixed: 'changed' };
  const models = $derived(summary.models), all = $derived(summary_rows(summary));
  const are_many = $derived(models.length > kMaxModelsPerTask), has_changes = $derived(models.length > 1);
  let chosen = $state<number>();
  const shown = $derived(chosen ?? (summary.mean ? all.length - 1 : 0));
  const lines = $derived(summary_lines(are_many ? all.slice(shown, shown + 1) : all)), axis = $derived(summary_axis(lines));
  const has_losses = $derived(lines.some(({ cell }) => cell.change?.loss));
  const score_of = ({ row }: Line, model: number) => row.cells[model]!.text || models[model]!.state.replace('done', 'none');
</script>

{#snippet opener(line: Line, text: string)}
  {@const href = line.row.metric === '' ? undefined : answers(line)}
  {#if href === undefined}<bdi><Underscored {text} /></bdi>{:else}<a {href} dir="auto" data-row onclick={() => onopen?.(line.row.task)}><Underscored {text} /></a>{/if}
{/snippet}

<section class="card stack tight" aria-label="Summary">
  {#each summary.verdicts as { text, trend }, index (index)}<p class={['verdict', trend]}><bdi>{text}</bdi></p>{/each}
  <Notes notes={summary.warnings} title="Warnings" />
  {#if are_many && all.length > 1}
    <p><select aria-label="Task of the summary" bind:value={() => shown, (index) => (chosen = index)}>{#each all as { task }, index (index)}<option value={index}>{task}</option>{/each}</select></p>
  {/if}
  <table class="table">
    <thead>
      <tr>
        <th scope="col">Task</th>
        {#if has_changes}<th scope="col" class="right" class:wide={models.length > 2}><bdi>{models[0]!.name}</bdi></th>{/if}
        {#if models.length > 2}<th scope="col">Model</th>{/if}
        <th scope="col" class="right"><bdi>{models.length > 2 ? 'Score' : models.at(-1)!.name}</bdi></th>
        {#if has_changes}
          <th scope="col" class="right">Change</th>
          <th scope="col" class="plot wide"><span class="visually-hidden">Plot of the change</span><AxisLine {axis} most={7} /></th>
          <th scope="col" class="right wide">95% interval</th>
        {/if}
        {#if has_losses}<th scope="col" class="right wide">Loss</th>{/if}
      </tr>
    </thead>
    <tbody>
      {#each lines as line, index (index)}
        {@const { row, model, plot, cell: { change } } = line}
        {@const label = row.task + (row.is_at_chance ? '*' : '')}
        {@const rowspan = Math.max(1, models.length - 1)}
        <tr class:guessed={row.is_at_chance} class:mean={row.metric === '' && !are_many}>
          {#if model <= 1}
            <th scope="row" {rowspan}>{#if models.length > 2}<bdi><Underscored text={label} /></bdi>{:else}{@render opener(line, label)}{/if}</th>
            {#if has_changes}<td class="right" class:wide={models.length > 2} {rowspan}>{score_of(line, 0)}</td>{/if}
          {/if}
          {#if models.length > 2}<th scope="row">{@render opener(line, models[model]!.name)}</th>{/if}
          <td class="right">{score_of(line, model)}</td>
          {#if has_changes}
            <td class={['right', change?.trend]}>{kWords[change?.trend ?? 'unclear']} {change?.text}<span class="caption narrow">{change?.interval?.text}</span></td>
            <td class={['plot', 'wide', change?.trend]}>{#if plot}<Interval {axis} {...plot} height={32} zero />{/if}</td>
            <td class="right wide second">{change?.interval?.text}</td>
          {/if}
          {#if has_losses}<td class="right wide" class:worse={change?.loss?.is_far_higher}>{#if change?.loss}{change.loss.ratio?.toFixed(2)}×{/if}</td>{/if}
        </tr>
      {/each}
    </tbody>
  </table>
  <p class="caption" dir="auto">{summary.caption}{#if summary.is_complete === false}&nbsp;These are the first model and the latest ones; <code>muster results</code> has all.{/if}</p>
</section>

<style>
  .verdict { font-size: var(--size-17); font-weight: 600; max-width: 110ch }
  .table th { white-space: normal }
  .table thead th { vertical-align: bottom }
  .table tbody :is(th, td) { vertical-align: top; padding-block: 0.25rem; line-height: 1.5rem; font-weight: 400 }
  .table tbody th { color: var(--text) }
  .table tbody .mean > * { font-weight: 600 }
  .table .plot { width: 40%; padding-inline: 1.5rem }
  .table tbody td.plot { padding-block: 0; line-height: 0 }
  a { display: inline-block; min-width: 1.5rem }
  select { max-width: 100% }
  .guessed { --text: var(--text-3); --text-2: var(--text-3); --link: var(--text-3); color: var(--text-3); background: var(--sunken) }
  .better { --text: var(--settled) }
  .worse { --text: var(--failed) }
  .mixed { --text: var(--waiting) }
  .better, .worse, .mixed { color: var(--text) }
  .narrow { display: none }
  @media (max-width: 699px) { .wide { display: none } .narrow { display: block; line-height: 1.2 } }
</style>
