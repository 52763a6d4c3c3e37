<script lang="ts">
  // The verdict, and each model's change from the first on one axis. The viewer, Compare and the report open on it.
  import type { Snippet } from 'svelte';
  import { SvelteSet } from 'svelte/reactivity';
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { metric } from '../../lib/words.ts';
  import AxisLine from '../scores/AxisLine.svelte';
  import Interval from '../scores/Interval.svelte';
  import Notes from '../scores/Notes.svelte';
  import { kMaxModelsPerTask, type Line, summary_axis, summary_blocks, summary_rows } from './summary_lines.ts';
  import Verdicts from './Verdicts.svelte';
  // `answers` is the address of a line's answers, if it has any. `task` names the row that is shown if there is room for only one.
  interface Props { summary: Schemas['Summary']; answers: (line: Line) => string | undefined; onopen?: (line: Line) => void; task?: string | null; ontask?: (task: string) => void; has_verdicts?: boolean; controls?: Snippet }
  let { summary, answers, onopen, task = null, ontask, has_verdicts = true, controls }: Props = $props();

  const kWords = { unclear: '', better: 'better', worse: 'worse', mixed: 'changed' };
  const models = $derived(summary.models), all = $derived(summary_rows(summary));
  const are_many = $derived(models.length > kMaxModelsPerTask), has_changes = $derived(models.length > 1);
  const chosen = $derived(all.findIndex((row) => row.task === task));
  const shown = $derived(chosen >= 0 ? chosen : (summary.leading_row ?? 0));
  const expanded = new SvelteSet<string>();
  const blocks = $derived(summary_blocks(are_many ? all.slice(shown, shown + 1) : all, (...key) => expanded.has(JSON.stringify(key))));
  const lines = $derived(blocks.flatMap((block) => block.lines)), axis = $derived(summary_axis(lines));
  const has_losses = $derived(lines.some(({ cell }) => cell.change?.loss)), has_intervals = $derived(lines.some(({ cell }) => cell.interval));
  const column_count = $derived(2 + (has_changes ? 4 : Number(has_intervals)) + Number(models.length > 2) + Number(has_losses));
  const score_of = ({ row, cells }: Line, model: number) => (cells[model]!.text && cells[model]!.text + (row.is_share && !has_changes ? '%' : '')) || models[model]!.state.replace('done', 'none');
</script>

{#snippet breakable(text: string)}{#each text.split(/(?<=[_/=>(])/) as part, i (i)}{#if i > 0}<wbr />{/if}{part}{/each}{/snippet}

{#snippet remark({ cells }: Line, model: number)}{#if cells[model]!.remark}<span class="caption remark" dir="auto">{@render breakable(cells[model]!.remark)}</span>{/if}{/snippet}

{#snippet opener(line: Line, text: string)}
  {@const href = line.row.metric === '' ? undefined : answers(line)}
  {#if href === undefined}<bdi>{@render breakable(text)}</bdi>{:else}<a {href} dir="auto" data-row onclick={() => onopen?.(line)}>{@render breakable(text)}</a>{/if}
{/snippet}

<section class="card stack tight" aria-label="Summary">
  {#if has_verdicts}<Verdicts verdicts={summary.verdicts} />{/if}
  <Notes notes={summary.warnings} title="Warnings" />
  {#if are_many && all.length > 1}
    <p><select aria-label="Task of the summary" bind:value={() => shown, (index) => ontask?.(all[index]!.task)}>{#each all as row, index (index)}<option value={index}>{row.task}</option>{/each}</select></p>
  {/if}
  <table class="table">
    <thead>
      <tr>
        <th scope="col">Task</th>
        {#if has_changes}<th scope="col" class="right" class:wide={models.length > 2}><bdi>{@render breakable(models[0]!.name)}</bdi></th>{/if}
        {#if models.length > 2}<th scope="col">Model</th>{/if}
        <th scope="col" class="right">{#if models.length > 2}Score{:else}<bdi>{@render breakable(models.at(-1)!.name)}</bdi>{/if}</th>
        {#if has_changes}
          <th scope="col" class="right">Change</th>
          <th scope="col" class="plot wide"><span class="visually-hidden">Plot of the change</span><AxisLine {axis} most={7} /></th>
          <th scope="col" class="right wide">95% interval</th>
        {:else if has_intervals}<th scope="col" class="right">95% interval</th>{/if}
        {#if has_losses}<th scope="col" class="right wide">Loss</th>{/if}
      </tr>
    </thead>
    <tbody>
      {#each blocks as { row, grouping, lines: own, is_cut }, block (block)}
        {#each own as line, index (index)}
          {@const { group, model, plot, cell: { change, interval } } = line}
          {@const label = row.task + (row.is_at_chance ? '*' : '')}
          {@const rowspan = Math.max(1, models.length - 1)}
          <tr class:guessed={row.is_at_chance} class:mean={row.metric === '' && !are_many}>
            {#if model <= 1}
              <th scope="row" {rowspan} class:group>
                {#if group}
                  {#if row.group_by!.length > 1}<bdi class="second">{grouping!.column}</bdi>:{/if}
                  <span class="value" dir="auto" class:roomy={!has_changes} class:second={group.value === ''}>{#if models.length > 2}{@render breakable(group.value || '(empty)')}{:else}{@render opener(line, group.value || '(empty)')}{/if}</span> <span class="caption">{counted(group.questions, 'question')}</span>
                  {#if !has_changes}{@render remark(line, 0)}{/if}
                {:else}
                  {#if models.length > 2}<bdi>{@render breakable(label)}</bdi>{:else}{@render opener(line, label)}{/if}
                  {#if !has_changes && row.metric !== ''}<span class="caption">{metric(row.metric.split(',')[0]!)}</span>{/if}
                  {#if row.group_by?.length === 1}<span class="caption">by <bdi>{row.group_by[0]!.column}</bdi></span>{/if}
                {/if}
              </th>
              {#if has_changes}<td class="right" class:wide={models.length > 2} {rowspan}>{score_of(line, 0)}{@render remark(line, 0)}</td>{/if}
            {/if}
            {#if models.length > 2}<th scope="row">{@render opener(line, models[model]!.name)}</th>{/if}
            <td class="right">{score_of(line, model)}{#if has_changes}{@render remark(line, model)}{/if}</td>
            {#if has_changes}
              <td class={['right', change?.trend]}>{kWords[change?.trend ?? 'unclear']} {change?.text}{change?.may_be_chance ? '†' : ''}<span class="caption narrow">{change?.interval?.text}</span></td>
              <td class={['plot', 'wide', change?.trend]}>{#if plot}<Interval {axis} {...plot} height={32} zero />{/if}</td>
              <td class="right wide second">{change?.interval?.text}</td>
            {:else if has_intervals}<td class="right second">{interval?.text}</td>{/if}
            {#if has_losses}<td class="right wide" class:worse={change?.loss?.is_far_higher}>{#if change?.loss}{change.loss.ratio?.toFixed(2)}×{/if}</td>{/if}
          </tr>
        {/each}
        {#if grouping && (is_cut || grouping.notes.length > 0)}
          <tr>
            <td class="group" colspan={column_count}>
              {#if is_cut}<button class="small" onclick={() => expanded.add(JSON.stringify([row.task, grouping.column]))}>Show all {count(grouping.values.length)} groups</button>{/if}
              {#each grouping.notes as note, index (index)}<p class="caption" dir="auto">{note}</p>{/each}
            </td>
          </tr>
        {/if}
      {/each}
    </tbody>
  </table>
  <div class="row">
    <p class="caption grow" dir="auto">{summary.caption}{#if lines.some(({ cell }) => cell.change?.may_be_chance)}&nbsp;† The interval excludes 0, but among this many tests that may be chance.{/if}{#if summary.is_complete === false}&nbsp;These are the first model and the latest ones; <code>muster results</code> has all.{/if}</p>
    {@render controls?.()}
  </div>
</section>

<style>
  .table th { white-space: normal }
  .table thead th { vertical-align: bottom }
  .table tbody :is(th, td) { vertical-align: top; padding-block: 0.25rem; line-height: 1.5rem; font-weight: 400 }
  .table tbody tr:last-child td { border-bottom: 1px solid var(--hairline) }
  .table tbody th { color: var(--text) }
  .table tbody .mean > * { font-weight: 600 }
  .table .group { padding-left: 1.25rem }
  th .caption { display: inline-block }
  td .remark { display: block; line-height: 1.2; white-space: normal; overflow-wrap: normal }
  th .remark { color: var(--text-2) }
  th .caption:has(+ .remark) { margin-right: 0.5rem }
  .value { display: inline-block; max-width: min(14rem, 20vw); margin-right: 0.25rem; vertical-align: top }
  .value.roomy { max-width: min(24rem, 42vw) }
  .table thead th:not(:has(bdi)) { white-space: nowrap }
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
  @media (min-width: 380px) and (max-width: 699px) { th > :is(a, bdi) { display: inline-block; min-width: 4.5rem } thead th > bdi { min-width: 4rem } }
  @media (max-width: 699px) { .table .group { padding-left: 0.6rem } .group button { white-space: normal } .wide { display: none } .narrow { display: block; line-height: 1.2 } }
</style>
