<script lang="ts">
  // The items of a run: the map of all of them, and the list through a filter.
  // When the map cannot be had the list still works.
  import { untrack } from 'svelte';
  import Empty from '../display/Empty.svelte';
  import FilterChip from '../controls/FilterChip.svelte';
  import Filters from '../controls/Filters.svelte';
  import ItemLegend from './ItemLegend.svelte';
  import ItemMap from './ItemMap.svelte';
  import ItemTable from './ItemTable.svelte';
  import NewRows from '../controls/NewRows.svelte';
  import Pager from '../controls/Pager.svelte';
  import ProblemBox from '../display/ProblemBox.svelte';
  import Search from '../controls/Search.svelte';
  import Shown from '../display/Shown.svelte';
  import { cell_of, cell_words } from './confusions.ts';
  import { filter_of, kFilterWords, kNoFilter } from './filters.ts';
  import { causes_in } from './grades.ts';
  import { group_of, group_words, kNoGroup } from './groups.ts';
  import { carrying, is_by_overlap, score_by } from '../scores/verdict.ts';
  import { GET, type Schemas } from '../../lib/api.ts';
  import { with_marks_event } from '../../lib/events.ts';
  import { count } from '../../lib/format.ts';
  import { kNoText } from '../../lib/item_words.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { bits_of, tally, with_not_graded } from '../../lib/marks.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  interface Props { detail: Schemas['JobDetail']; task: Schemas['JobTask']; verdict: string; is_over: boolean; has_map: boolean; has_list: boolean; parts?: Schemas['TaskPart'][] | undefined }
  let { detail, task, verdict, is_over, has_map, has_list, parts }: Props = $props();

  const kPage = 100;
  const kMaxSearchSteps = 8;
  const kGrowth_ms = 2_000;
  const kCalm_ms = 5_000;  // So long a list stays as it is, at least.
  const kOnly = ['right', 'wrong', 'disagreed', 'below', 'ties', 'failed', 'open'] as const;
  const job = $derived(detail.job), run = $derived(detail.run);
  const name = $derived(task.task);
  const only = $derived(kOnly.find((word) => word === place.query.get('only')));
  const miss = $derived(only ? undefined : filter_of(place.query));
  const is_overlap = $derived(is_by_overlap(task.scores, verdict));
  const has_credit = $derived(verdict !== 'lm_eval' && task.misses?.scorer !== undefined && (task.samples ?? 1) === 1 && score_by(task.scores, verdict)?.is_proportion === false);
  const is_judged = $derived(!is_overlap && (task.has_right_answers ?? true));
  // A scorer's verdicts replace those of the marks when the task is scored.
  const is_by_scorer = $derived(verdict !== 'lm_eval' && task.misses?.scorer !== undefined);
  const identity = () => `${job}.${run}.${name} ${verdict} ${is_by_scorer}`;
  const is_readable = $derived(task.is_public || task.is_readable === true || (detail.is_readable ?? true));
  const q = $derived(is_readable ? (place.query.get('q') ?? undefined) : undefined);
  const cell = $derived(is_readable ? cell_of(place.query) : undefined);
  const group = $derived(is_readable ? group_of(place.query) : undefined);
  const cursor = $derived(place.query.get('cursor') ?? undefined);
  const from = $derived(Number(place.query.get('from') ?? 0) || 0);
  const in_order = $derived(!only && !miss && !q && cell === undefined && !group && !cursor);

  // Both once more when the run is over: who cancels it hears that before the last marks, and a filter may let others through.
  const marks = resource((signal) => (void is_over, GET('/jobs/{job}/runs/{run}/marks', { params: { path: { job, run }, query: { task: name, verdict } }, signal })), { identity });
  // One request searches only a part of a very large task, so the search goes on until it finds something.
  async function list_items(signal: AbortSignal) {
    const path = { job, run, task: name };
    const query = in_order ? { from, verdict, limit: kPage } : { only: only ?? miss, q, cell, ...group, cursor, verdict, limit: kPage };
    let got = await GET('/jobs/{job}/runs/{run}/items/{task}', { params: { path, query }, signal });
    for (let step = 1; step < kMaxSearchSteps && got.data?.items.length === 0 && got.data.next !== null; ++step) {
      got = await GET('/jobs/{job}/runs/{run}/items/{task}', { params: { path, query: { ...query, cursor: got.data.next } }, signal });
    }
    return got;
  }
  const items = resource((signal) => (void is_over, list_items(signal)), { identity });

  listen(() => (is_over ? [] : [`job:${job}`]), {
    marks: (event) => (is_by_scorer ? event.task === name && marks.soon() : marks.change((data) => with_marks_event(data, event))),
    resync: () => (marks.again(), items.again()),
  });
  // An item of the list has been settled since it was asked for. Who looks through the open ones keeps them while he reads.
  const is_behind = $derived(only !== 'open' && (items.data?.items.some((item) => !item.settled && item.failure === undefined && bits_of(marks.data?.marks ?? '', item.number) > 0) ?? false));
  $effect(() => {
    void items.at_ms;
    if (!is_behind) return;
    const timer = setTimeout(() => void items.load(), kCalm_ms);
    return () => clearTimeout(timer);
  });

  // An open job gains items while it runs, and its events only count them.
  const size = $derived(Math.max(task.items, marks.data?.marks.length ?? 0));
  const has_grown = $derived(detail.open === true && !is_over && marks.data !== null && ((detail.total ?? 0) > marks.data.marks.length || detail.settled > size - tally(marks.data.marks).open));
  $effect(() => {
    void marks.at_ms;
    if (!has_grown) return;
    const timer = setTimeout(() => (marks.again(), items.again()), kGrowth_ms);
    return () => clearTimeout(timer);
  });

  const task_path = (other: string) => with_query({ ...kNoFilter, task: other });
  const text_status = $derived(items.data?.text_status ?? 'shown');
  const shown_marks = $derived(marks.data ? with_not_graded(marks.data.marks, marks.data.not_graded) : null);
  const counts = $derived(shown_marks === null ? null : tally(shown_marks));
  // The legend stands above the map: until the marks are there it has the room it will need.
  const room = $derived.by(() => {
    const { settled, disagreed, below, failed = 0 } = task.counts, answered = settled ?? 0;
    return { open: task.items - answered - failed, failed, right: answered, wrong: answered, disagreed: disagreed ?? 0, below: below ?? 0, ties: 0 };
  });
  // The usual cause would read like the filter of all wrong answers.
  const causes = $derived(causes_in(task.misses).filter((cause) => cause.value === miss || (cause.value !== 'wrong_answer' && (is_by_scorer || task.misses?.scorer === undefined))));
  const all_choices = $derived([
    { value: '', text: 'All', count: size },
    ...(is_judged ? [{ value: 'right', text: 'Right', count: counts?.right ?? task.counts.right }, { value: 'wrong', text: has_credit ? 'Not fully right' : 'Wrong', count: counts?.wrong ?? task.counts.wrong }] : []),
    ...causes,
    ...[
      { value: 'not_graded', text: kFilterWords.not_graded, count: marks.data?.not_graded?.length },
      { value: 'disagreed', text: 'Disputed', count: counts?.disagreed ?? task.counts.disagreed },
      { value: 'below', text: 'Too few votes', count: counts?.below ?? task.counts.below },
      { value: 'ties', text: 'Ties', count: counts?.ties ?? task.counts.ties },
    ].filter((choice) => choice.value === only || (choice.count ?? 0) > 0),
    ...((counts ?? room).failed > 0 ? [{ value: 'failed', text: 'Failed', count: (counts ?? room).failed }] : []),
    ...(is_over && room.open === 0 ? [] : [{ value: 'open', text: 'Pending', count: counts?.open ?? null }]),  // A run that failed has some.
  ]);
  // Of what a filter lets through more may have settled since its list was asked for: it waits, and what is read stays.
  // `listed` is asked first: worked out once another filter is chosen, it would take the list of the one before for that one's.
  const listed = $derived((void items.at_ms, untrack(() => ({ only, matching: items.data?.matching ?? null }))));
  const fresh = $derived(cell === undefined && !group && only === listed.only && only && only !== 'open' && listed.matching !== null && items.data && counts ? counts[only] - listed.matching : 0);
  const choices = $derived(q || group || cell !== undefined ? all_choices.map((choice) => ({ ...choice, count: null })) : all_choices);  // Of what is searched for nobody has counted them.
  function what_is_missing(): string {
    if (items.data?.next) return 'Nothing matches in this part of the task. Press Next to search further.';
    if (q && cursor) return `No further items contain “${q}”.`;
    if (cell !== undefined || group) return `No answers in this ${group ? 'group' : 'cell'} match.`;
    if (miss && !q) return cursor ? 'No further texts have this cause.' : 'No texts have this cause.';
    if (q) return only || miss ? `No items in this filter contain “${q}”.` : `No items contain “${q}”.`;
    return only ? { right: 'No answer is right.', wrong: 'No items were answered incorrectly.', disagreed: 'No items were disputed.', below: 'Every item has the required number of votes.', ties: 'There are no ties.', failed: 'No items failed.', open: (counts ?? room).failed > 0 ? 'No items are pending.' : 'Every item is settled.' }[only] : 'There are no items.';
  }
  // Of the list that is there: another one, which is on its way, need not be empty.
  const nothing = $derived((void items.at_ms, untrack(what_is_missing)));
  // A page of very long items is shorter than was asked for.
  const last = $derived(items.data?.next && items.data.items[0]?.number === from ? from + items.data.items.length : Math.min(size, from + kPage));
</script>

{#snippet task_choice()}
  {#if detail.task_details.length > 1}
    <select aria-label="Task" value={name} onchange={(event) => go(task_path(event.currentTarget.value))}>
      {#each detail.task_details as one (one.task)}<option value={one.task}>{one.task} ({count(one.items)})</option>{/each}
    </select>
  {/if}
{/snippet}

{#if has_map}<section class="card stack" aria-labelledby="items-title">
  <div class="row apart"><h2 id="items-title">Items</h2>{@render task_choice()}</div>
  {#if marks.data || !marks.problem}
    <!-- Until the marks are there every item is drawn open: the map has its size from the beginning. -->
    <div class={['stack', 'tight', !marks.data && 'coming']}>
      <div class={['legend', !counts && 'unknown']}><ItemLegend counts={counts ?? room} {is_over} {is_judged} /></div>
      <ItemMap marks={shown_marks ?? '0'.repeat(task.items)} subjects={task.subjects} task={name} {is_judged} open={(number) => carrying(item_path(job, run, name, number), place.query, ['by'])} />
    </div>
  {/if}
  {#if marks.problem}<ProblemBox problem={marks.problem} what="The item map" again={() => void marks.load()} />{/if}
</section>{/if}

{#if has_list}<section class="card stack tight" id="list" aria-labelledby="list-title">
  <h2 id="list-title" class="visually-hidden">List of items</h2>
  <div class="row apart">
    {#if cell !== undefined}<FilterChip text={cell_words(parts, cell)} href={with_query({ cell: null })} />{/if}
    {#if group}<FilterChip text={group_words(group)} href={with_query(kNoGroup)} />{/if}
    {#if cell === undefined || only || miss}<Filters name="only" {choices} label="Filter items" />{/if}
    <div class="find">
      {#if !has_map}{@render task_choice()}{/if}
      {#if is_readable && text_status !== 'private'}<Search label="Search prompts and answers" />{/if}
    </div>
  </div>
  {#if text_status !== 'shown'}<p class="second small-text">{kNoText[text_status]}</p>{/if}
  <NewRows count={fresh} again={() => void items.load()} />
  <Shown of={items} what="The list of items" bars={8}>
    {#snippet children(data)}
      {#if data.items.length === 0}<Empty says={nothing}><a class="button" href={with_query(kNoFilter)}>All items</a></Empty>
      {:else}<ItemTable items={data.items} {job} {run} task={name} {verdict} has_reasons={detail.gradings?.some((one) => one.shown && one.kind === 'judge') ?? false} />{/if}
    {/snippet}
  </Shown>
  {#if in_order && (from > 0 || last < size)}
    <nav class="row no-print" aria-label="Pagination">
      <span class="second small-text">Items {count(from)} to {count(last - 1)} of {count(size)}</span>
      {#if from > 0}<a class="button small" href={with_query({ from: from > kPage ? String(from - kPage) : null })}>Previous</a>{/if}
      {#if last < size}<a class="button small" href={with_query({ from: String(last) })}>Next</a>{/if}
    </nav>
  {:else if !in_order && items.data}<Pager next={items.data.next} says={items.data.matching === null ? '' : `${count(items.data.matching)} in total`} />{/if}
</section>{/if}

<style>
  .coming { opacity: 0.5 }
  .legend { padding-bottom: 0.25rem }
  .unknown { visibility: hidden }
  #list { padding-block: 0.75rem }
  .find { display: flex; flex: 1 1 18rem; justify-content: flex-end; gap: 0.5rem; min-width: 0; font-size: var(--size-13) }
  .find select { max-width: min(50%, 14rem) }
  @media (max-width: 639px) { #list :global(.filters) { flex-wrap: nowrap; overflow-x: auto } }
</style>
