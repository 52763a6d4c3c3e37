<script lang="ts">
  // Which models are better, as far as one can tell? Intervals in every row, ranks as ranges, ties as ties.
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import BoardCell from '../parts/scores/BoardCell.svelte';
  import BoardGroup from '../parts/scores/BoardGroup.svelte';
  import BoardTabs from '../parts/lab/BoardTabs.svelte';
  import BoardTasks from '../parts/scores/BoardTasks.svelte';
  import BoardVariant from '../parts/scores/BoardVariant.svelte';
  import Copy from '../parts/controls/Copy.svelte';
  import Definition from '../parts/display/Definition.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import IntervalKey from '../parts/scores/IntervalKey.svelte';
  import LmEvalNote from '../parts/scores/LmEvalNote.svelte';
  import MetricChoice from '../parts/scores/MetricChoice.svelte';
  import ModelLink from '../parts/scores/ModelLink.svelte';
  import NewRows from '../parts/controls/NewRows.svelte';
  import NotesButton from '../parts/scores/NotesButton.svelte';
  import NothingRanked from '../parts/lab/NothingRanked.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SubmitLink from '../parts/controls/SubmitLink.svelte';
  import Underscored from '../parts/display/Underscored.svelte';
  import { with_base } from '../lib/access/base.ts';
  import { GET, type Schemas } from '../lib/api.ts';
  import { kMoreColumns, room_for_more, text_in } from '../lib/board_columns.ts';
  import { kDefinitions } from '../lib/definitions.ts';
  import { count, counted, kNone, p_value } from '../lib/format.ts';
  import { kPercent, unit_of } from '../lib/score_unit.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { catalog_rows, other_rows } from '../lib/task_tree.ts';
  import { is_of_scorer, metric_and_shots, rank, run_path, run_word } from '../lib/words.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';

  const view = $derived({
    task: place.query.get('task')?.split(',').filter((name) => name !== '').slice(0, 4),
    metric: place.query.get('metric') ?? undefined, filter: place.query.get('filter') ?? undefined, shots: place.query.has('shots') ? Number(place.query.get('shots')) : undefined, q: place.query.get('q') ?? undefined,
    show: place.query.get('show') === 'all' ? ('all' as const) : undefined, pin: place.query.get('pin') ?? undefined, settings: place.query.get('settings') ?? undefined,
    by: (['main', 'muster'] as const).find((word) => word === place.query.get('by')),
  });
  const cursor = $derived(place.query.get('cursor') ?? undefined);
  const board = resource((signal) => GET('/leaderboard', { params: { query: { ...view, cursor, limit: 50 } }, signal }));
  const tasks = resource((signal) => GET('/tasks', { signal }));
  const catalog = $derived(tasks.data ? [...catalog_rows(tasks.data), ...other_rows(tasks.data)] : []);

  // A group's score stands for those of its parts.
  const is_in_view = (name: string) => shown_tasks.includes(name) || catalog.some((row) => shown_tasks.includes(row.name) && row.ancestors.includes(name));
  // Whether a run that is done has a row in this view.
  const is_shown = ({ job, scores }: Schemas['ResultEvent']): boolean =>
    job.model.toLowerCase().includes((view.q ?? '').toLowerCase()) && scores.some((value) => !value.not_ranked && is_in_view(value.task) && (view.show === 'all' || value.n >= value.documents));
  // A pool that has only partial runs shows those at first. The reader can still choose full runs.
  let is_first_answer = true;
  $effect(() => {
    if (!board.data || !is_first_answer) return;
    is_first_answer = false;
    if (board.data.items.length === 0 && board.data.models > 0 && !view.show && !view.q) go(with_query({ show: 'all' }), { replace: true });
  });
  let fresh = $state(0);
  listen(() => ['board'], {
    result: (event) => {
      if (!board.data) board.again();
      else if (event.revision > board.data.revision && is_shown(event)) ++fresh;
    },
    resync: () => board.again(),
  });
  $effect(() => {
    void board.data;
    fresh = 0;
  });

  const link = $derived(location.origin + with_base(with_query({}, true)));
  const file = (kind: 'csv' | 'json') => {
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(view)) if (value !== undefined && String(value) !== '') query.set(name, String(value));
    if (kind === 'csv') query.set('bom', 'true');
    return `/api/v1/leaderboard.${kind}?${query}`;
  };
  const shown_tasks = $derived(board.data?.columns.map((column) => column.task) ?? view.task ?? []);
  const room = $derived(room_for_more(shown_tasks.length, view.pin !== undefined));
  const more = $derived(kMoreColumns.filter((column) => (place.query.get('cols') ?? '').split(',').includes(column)).slice(0, room));
  const sorted_by = (task: string) => with_query({ task: [task, ...shown_tasks.filter((other) => other !== task)].slice(0, 4).join(','), metric: null, filter: null, shots: null, settings: null });
  const versus = (versus: Schemas['Versus']): string =>
    versus.verdict === 'pinned' ? 'baseline'
    : versus.verdict === 'incomparable' ? 'no items in common'
    : versus.verdict === 'other_metric' ? 'not tested for this column'
    : versus.verdict === 'unclear' ? `no significant difference (${p_value(versus.p!)})`
    : `${versus.verdict} by ${kPercent.change(Math.abs(versus.difference!)).replace('+', '')} points (${p_value(versus.p!)})`;
  // A metric that is named for the first column would override `by`.
  const by_path = (by: string | null) => with_query({ by, metric: null, filter: null, pin: null });
  const by_muster = $derived(board.data?.columns.some(is_of_scorer) ?? false);
  const is_group = $derived(catalog.some((row) => row.name === shown_tasks[0] && row.children.length > 0));
  // The default columns are those with the most full runs, so no other has a rank either.
  const is_unranked = $derived(board.data !== null && (board.data.models === 0 || (!view.task && !view.settings && board.data.columns.every((column) => column.ranked === 0))));
  const is_bare = $derived(is_unranked && board.data?.items.length === 0 && !view.q && !view.task);
  // A default column that no model has is left out.
  const others = $derived((board.data?.columns ?? []).map((column, c) => ({ column, c })).filter(({ column, c }) => c > 0 && (view.task || column.ranked > 0 || board.data?.items.some((row) => row.cells[c]))));
  const has_partial = $derived(board.data?.items.some((row) => row.cells[0]?.partial) ?? false);
  const has_unknown = $derived(board.data?.items.some((row) => row.cells[0] && row.cells[0].value !== null && !row.cells[0].interval) ?? false);
</script>

<svelte:head><title>{board.data?.columns[0] ? `${board.data.columns[0].task} · ` : ''}Leaderboard · muster</title></svelte:head>

<div class="row apart">
  <h1>Leaderboard</h1>
  <span class="row files no-print">
    <Copy text={link} what="the link" label="Copy link" />
    <a class="button small" href={file('csv')} download>CSV</a><a class="button small" href={file('json')} download>JSON</a>
  </span>
</div>
<BoardTabs at="public" />
{#if is_unranked}<NothingRanked />{/if}
<div class="row no-print" hidden={is_bare}>
  <Search label="Search models" />
  <BoardTasks rows={catalog} shown={shown_tasks} {more} {room} />
  {#if board.data?.columns.length}<BoardVariant board={board.data} />{/if}
  <label class="visually-hidden" for="show">Filter runs</label>
  <select id="show" value={view.show ?? 'full'} onchange={(event) => go(with_query({ show: event.currentTarget.value === 'all' ? 'all' : null }))}>
    <option value="full">Full runs only</option>
    <option value="all">Include partial runs</option>
  </select>
</div>
{#if board.data?.columns.some((column) => column.has_muster_acc)}<MetricChoice {by_muster} path={by_path} />{/if}
<BoardGroup rows={catalog} task={shown_tasks[0] ?? ''} path={sorted_by} />
<NewRows count={fresh} what={fresh === 1 ? 'new result' : 'new results'} again={() => void board.load()} />

{#snippet about(column: Schemas['Column'])}
  <span class="metric second">{metric_and_shots(column)}</span><span class="metric second">{column.higher_is_better ? 'higher is better' : 'lower is better'}</span>
{/snippet}

<section class="card" aria-label="Models" hidden={is_bare}>
  <Shown of={board} what="The leaderboard" bars={10}>
    {#snippet children(data)}
      {@const first = data.columns[0]}
      {@const unit = unit_of(first ?? { metric: '' }, ...data.items.map((row) => row.cells[0]?.value ?? null))}
      {#if data.pinned}
        <p class="row small-text"><span>Each row is compared item by item with <strong>{data.pinned.model}</strong>. The p-values are Holm-corrected for the rows shown. A difference can be significant even when the intervals overlap.</span><a href={with_query({ pin: null }, true)}>Clear</a></p>
      {/if}
      {#if data.items.length === 0}
        {@const of_which = `${view.show ? '' : 'all items of '}${shown_tasks.join(' or ')}`}
        <Empty says={view.q ? `No model matching “${view.q}” has been evaluated on ${of_which}.` : `No model has been evaluated on ${of_which} yet.`}>
          {#if view.q}<a class="button" href={with_query({ q: null })}>Clear</a>{:else}<SubmitLink />{/if}
          {#if !view.show}<a class="button" href={with_query({ show: 'all' })}>Include partial runs</a>{/if}
        </Empty>
      {:else if first}
        {#each data.columns as column, c (column.task)}
          {#if column.settings}<p class={['small-text', c > 0 && 'other']}><strong>{column.task}</strong> with <bdi>{column.settings.label}</bdi></p>{/if}
        {/each}
        <table class="table board">
          <thead>
            <tr>
              <th class="rank"><Definition term="rank" text="Rank" /></th>
              <th class="model"><Definition term="model" text="Model" /></th>
              <th class="right value"><Definition term="score" text={first.task} />{@render about(first)}</th>
              <th class="plot"><span class="visually-hidden">Confidence interval</span>{#if first.axis}<AxisLine axis={first.axis} most={5} factor={unit.factor} />{/if}</th>
              <th class="right n"><Definition term="n" text="n" /></th>
              {#each more as column (column)}<th class="right more"><Definition term={column} text={kDefinitions[column][0]} /></th>{/each}
              {#each others as { column } (column.task)}
                <th class="right other"><a href={sorted_by(column.task)} title="Sort by {column.task}"><Underscored text={column.task} /></a>{@render about(column)}</th>
              {/each}
              {#if data.pinned}<th class="versus">Versus baseline</th>{/if}
            </tr>
          </thead>
          <tbody>
            {#each data.items as row (row.model.name + row.model.commit + row.model.dtype)}
              {@const cell = row.cells[0]}
              <tr class={{ chosen: row.versus?.verdict === 'pinned' }}>
                <td class="rank" title={row.rank ? `of ${row.rank.of}` : 'no rank'}>{rank(row.rank)}</td>
                <td class="model">
                  <ModelLink model={row.model} row with_commit />
                  <span class="about second">
                    <span class="mono">@{row.model.commit.slice(0, 4)}</span><span>{row.model.dtype}</span>
                    {#if cell}<span>{#if cell.items_below > 0}<a href="{run_path(cell.job, cell.run)}{is_group ? '' : `?task=${encodeURIComponent(first.task)}&only=below`}">{cell.votes} of {cell.votes_wanted} votes</a>{:else}{counted(cell.votes_wanted, 'vote')}{/if}</span>{/if}
                    <NotesButton notes={cell?.notes} about={row.model.label ?? row.model.name} />
                    {#if cell && !row.versus && first.is_tested !== false && !session.lacks('pins')}<a class="second no-print" href={with_query({ pin: run_word(cell.job, cell.run) }, true)} title="Compare the other rows with this model, item by item">set as baseline<span class="visually-hidden">: {row.model.label ?? row.model.name}</span></a>{/if}
                  </span>
                </td>
                <td class="right value strong">{#if cell}<a href={run_path(cell.job, cell.run)} title={cell.note}>{unit.score(cell.value)}</a>{:else}{kNone}{/if}</td>
                <td class="plot">
                  {#if cell && first.axis}
                    <Interval axis={first.axis} value={cell.value} interval={cell.interval} chance={first.chance} best={first.best} hollow={cell.partial} />
                    <span class="visually-hidden">{cell.interval ? `between ${unit.score(cell.interval.low)} and ${unit.score(cell.interval.high)}` : 'no interval'}{cell.subset ? ', random subset' : cell.partial ? ', partial run' : ''}</span>
                  {/if}
                </td>
                <td class="right n">{#if cell}<a href="{run_path(cell.job, cell.run)}{is_group ? '' : `?task=${encodeURIComponent(first.task)}`}">{count(cell.n)}<span class="visually-hidden"> items</span></a>{#if cell.partial}<span class="second small-text part">{cell.subset ? 'random' : 'first'}</span>{/if}{:else}{kNone}{/if}</td>
                {#each more as column (column)}{@const text = text_in(column, row)}<td class="right more"><span class="cut" title={text}>{text.replace('approximate-', '')}</span></td>{/each}
                {#each others as { column, c } (column.task)}
                  <td class="right other"><BoardCell cell={row.cells[c] ?? null} {column} /></td>
                {/each}
                {#if data.pinned}<td class={['versus', row.versus?.verdict === 'unclear' && 'second']}>{row.versus ? versus(row.versus) : ''}</td>{/if}
              </tr>
            {/each}
          </tbody>
        </table>
        <div class="legend">
          <IntervalKey chance={first.chance !== null} best={first.best !== null && first.best.low < (first.axis?.high ?? 0) && first.best.high > (first.axis?.low ?? 0)} partial={has_partial} unknown={has_unknown} />
          <LmEvalNote />
        </div>
      {/if}
    {/snippet}
  </Shown>
  {#if board.problem && view.pin}<p><a class="button small" href={with_query({ pin: null }, true)}>Clear the comparison</a></p>{/if}
</section>
{#if board.data && board.data.items.length > 0}
  <Pager next={board.data.next} says="{count(board.data.first)}–{count(board.data.first + board.data.items.length - 1)} of {count(board.data.matching)}" />
{/if}

<style>
  .part { display: block }
  .legend { margin-top: 0.75rem }
  .files { column-gap: 0.35rem }
  .rank { width: 4.5rem; white-space: nowrap }
  .model { max-width: 17rem; min-width: 11rem }
  td.model :global(.name) { display: block; min-height: 1.5rem }
  .about a { min-height: 1.5rem; display: inline-flex; align-items: center }
  .about { display: flex; flex-wrap: wrap; align-items: center; gap: 0 0.75rem; min-height: 1.25rem; font-size: var(--size-12) }
  .about .mono { font-size: var(--size-12) }
  .metric { display: block; width: max-content; max-width: 10rem; margin-left: auto; font-weight: 400; font-size: var(--size-12) }
  /* The name of a subject, or a metric with its filter, may take several lines. */
  .board th.value, .board th.other { white-space: normal; overflow-wrap: break-word }
  th.value :global(button) { width: max-content; max-width: 10rem; white-space: normal; overflow-wrap: anywhere; text-align: right }
  .plot { width: 32%; min-width: 9rem; padding-inline: 0.5rem 1.25rem !important }
  td.plot { vertical-align: middle }
  .versus { max-width: 9rem }
  .more .cut { display: inline-block; max-width: 6rem; vertical-align: bottom }
  /* High enough for a finger. */
  .n a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  @media (max-width: 1279px) { .board .more { display: none } }
  @media (max-width: 1023px) { .other { display: none } }
  @media (max-width: 639px) { #show { flex: 1 1 8rem; min-width: 0 } }
  @media (max-width: 699px) {
    .board, .board tbody, .board thead { display: block }
    .board tr { display: grid; grid-template-columns: 3.75rem minmax(0, 1fr) auto; gap: 0.1rem 0.5rem; align-items: baseline; padding: 0.6rem 0; border-bottom: 1px solid var(--hairline) }
    .board th, .board td { border: 0; padding: 0 !important; height: auto; display: block; width: auto; min-width: 0; max-width: none }
    .board .plot { grid-column: 1 / -1; padding-top: 0.25rem !important }
    .board td.model { display: contents }
    .board tbody .rank, .board tbody .value, td.model :global(.name) { grid-row: 1 }
    td.model :global(.name) { grid-column: 2 }
    .board tbody .value { grid-column: 3 }
    .about { grid-column: 1 / 3; grid-row: 2 }
    .board .n { grid-column: 3; color: var(--text-2) }
    .board .other { display: none }
    .board .versus { grid-column: 1 / -1 }
    .board tbody .plot { grid-row: 3 }
    .board tbody .n { grid-row: 2; margin-top: 0.25rem }
    .board tbody .n::before { content: 'n ' }
    .board thead .n, .board thead .versus { display: none }
  }
</style>
