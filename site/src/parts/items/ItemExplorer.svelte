<script lang="ts">
  // The items of a run: the map of all of them, and the list through a filter, with what else there is of the run
  // between. When the map cannot be had the list still works.
  import { type Snippet, untrack } from 'svelte';
  import Empty from '../display/Empty.svelte';
  import Filters from '../controls/Filters.svelte';
  import ItemLegend from './ItemLegend.svelte';
  import ItemMap from './ItemMap.svelte';
  import ItemTable from './ItemTable.svelte';
  import NewRows from '../controls/NewRows.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import OtherRuns from './OtherRuns.svelte';
  import Pager from '../controls/Pager.svelte';
  import ProblemBox from '../display/ProblemBox.svelte';
  import Search from '../controls/Search.svelte';
  import Shown from '../display/Shown.svelte';
  import { cause_filters, grading_metric, kMisses } from './grades.ts';
  import { GET, type Schemas } from '../../lib/api.ts';
  import { with_marks_event } from '../../lib/events.ts';
  import { count } from '../../lib/format.ts';
  import { kNoText } from '../../lib/item_words.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { bits_of, tally } from '../../lib/marks.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  let { detail, is_over, children }: { detail: Schemas['JobDetail']; is_over: boolean; children: Snippet } = $props();

  const kPage = 100;
  const kMaxTaskLinks = 6;
  const kMaxSearchSteps = 8;
  const kGrowth_ms = 2_000;
  const kCalm_ms = 5_000;  // So long a list stays as it is, at least.
  const kOnly = ['right', 'wrong', 'disagreed', 'below', 'ties', 'failed', 'open'] as const;
  const job = $derived(detail.job), run = $derived(detail.run);
  const task = $derived(detail.task_details.find((one) => one.task === place.query.get('task')) ?? detail.task_details[0]!);
  const name = $derived(task.task);
  const only = $derived(kOnly.find((word) => word === place.query.get('only')));
  const miss = $derived([...kMisses, 'misses' as const].find((word) => word === place.query.get('only')));
  const is_readable = $derived(task.is_public || (detail.is_readable ?? true));
  const q = $derived(is_readable ? (place.query.get('q') ?? undefined) : undefined);
  const cursor = $derived(place.query.get('cursor') ?? undefined);
  const from = $derived(Number(place.query.get('from') ?? 0) || 0);

  // Both once more when the run is over: who cancels it hears that before the last marks, and a filter may let others through.
  const marks = resource((signal) => (void is_over, GET('/jobs/{job}/runs/{run}/marks', { params: { path: { job, run }, query: { task: name } }, signal })), { identity: () => `${job}.${run}.${name}` });
  // One request searches only a part of a very large task, so the search goes on until it finds something.
  async function list_items(signal: AbortSignal) {
    const path = { job, run, task: name };
    const query = only || miss || q || cursor ? { only: only ?? miss, q, cursor, limit: kPage } : { from, limit: kPage };
    let got = await GET('/jobs/{job}/runs/{run}/items/{task}', { params: { path, query }, signal });
    for (let step = 1; step < kMaxSearchSteps && got.data?.items.length === 0 && got.data.next !== null; ++step) {
      got = await GET('/jobs/{job}/runs/{run}/items/{task}', { params: { path, query: { ...query, cursor: got.data.next } }, signal });
    }
    return got;
  }
  const items = resource((signal) => (void is_over, list_items(signal)), { identity: () => `${job}.${run}.${name}` });

  listen(() => (is_over ? [] : [`job:${job}`]), {
    marks: (event) => marks.change((data) => with_marks_event(data, event)),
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

  const is_judged = $derived(task.has_right_answers ?? true);
  const task_path = (other: string) => with_query({ task: other, only: null, q: null, from: null });
  const text_status = $derived(items.data?.text_status ?? 'shown');
  const counts = $derived(marks.data ? tally(marks.data.marks) : null);
  // The legend stands above the map: until the marks are there it has the room it will need.
  const room = $derived.by(() => {
    const { settled, disagreed, below, failed = 0 } = task.counts, answered = settled ?? 0;
    return { open: task.items - answered - failed, failed, right: answered, wrong: answered, disagreed: disagreed ?? 0, below: below ?? 0, ties: 0 };
  });
  const all_choices = $derived([
    { value: '', text: 'All', count: size },
    ...(is_judged ? [{ value: 'right', text: 'Correct', count: counts?.right ?? task.counts.right }, { value: 'wrong', text: 'Wrong', count: counts?.wrong ?? task.counts.wrong }] : []),
    ...[
      { value: 'disagreed', text: 'Disputed', count: counts?.disagreed ?? task.counts.disagreed },
      { value: 'below', text: 'Too few votes', count: counts?.below ?? task.counts.below },
    ].filter((choice) => !session.is_local || (choice.count ?? 0) > 0),
    ...(task.output_type === 'multiple_choice' ? [{ value: 'ties', text: 'Ties', count: counts?.ties ?? task.counts.ties }] : []),
    ...((counts ?? room).failed > 0 ? [{ value: 'failed', text: 'Failed', count: (counts ?? room).failed }] : []),
    ...(is_over && room.open === 0 ? [] : [{ value: 'open', text: 'Pending', count: counts?.open ?? null }]),  // A run that failed has some.
  ]);
  // Of what a filter lets through more may have settled since its list was asked for: it waits, and what is read stays.
  // `listed` is asked first: worked out once another filter is chosen, it would take the list of the one before for that one's.
  const listed = $derived((void items.at_ms, untrack(() => ({ only, matching: items.data?.matching ?? null }))));
  const fresh = $derived(only === listed.only && only && only !== 'open' && listed.matching !== null && items.data && counts ? counts[only] - listed.matching : 0);
  const choices = $derived(q ? all_choices.map((choice) => ({ ...choice, count: null })) : all_choices);  // Of what is searched for nobody has counted them.
  const causes = $derived(cause_filters(task.misses).map((cause) => (q ? { ...cause, count: null } : cause)));
  const has_scorer = $derived(task.misses?.scorer !== undefined);
  function what_is_missing(): string {
    if (items.data?.next) return 'Nothing matches in this part of the task. Press Next to search further.';
    if (q && cursor) return `No further items contain “${q}”.`;
    if (miss && !q) return cursor ? 'No further texts have this cause.' : 'No texts have this cause.';
    if (q) return only || miss ? `No items in this filter contain “${q}”.` : `No items contain “${q}”.`;
    return only ? { right: 'No items were answered correctly.', wrong: 'No items were answered incorrectly.', disagreed: 'No items were disputed.', below: 'Every item has the required number of votes.', ties: 'There are no ties.', failed: 'No items failed.', open: (counts ?? room).failed > 0 ? 'No items are pending.' : 'Every item is settled.' }[only] : 'There are no items.';
  }
  // Of the list that is there: another one, which is on its way, need not be empty.
  const nothing = $derived((void items.at_ms, untrack(what_is_missing)));
  const in_order = $derived(!only && !miss && !q && !cursor);
  // A page of very long items is shorter than was asked for.
  const last = $derived(items.data?.next && items.data.items[0]?.number === from ? from + items.data.items.length : Math.min(size, from + kPage));
</script>

<section class="card stack" aria-labelledby="items-title">
  <div class="row apart">
    <div class="row baseline"><h2 id="items-title">Items</h2>{#if detail.task_details.length > 1}<NotesButton notes={task.notes} about={name} />{/if}</div>
    {#if detail.task_details.length > kMaxTaskLinks}
      <select aria-label="Task" value={name} onchange={(event) => go(task_path(event.currentTarget.value))}>
        {#each detail.task_details as one (one.task)}<option value={one.task}>{one.task} ({count(one.items)})</option>{/each}
      </select>
    {:else if detail.task_details.length > 1}
      <nav class="row small-text" aria-label="Task">
        {#each detail.task_details as one (one.task)}<a href={task_path(one.task)} aria-current={one.task === name ? 'true' : undefined}>{one.task} <span class="second">{count(one.items)}</span></a>{/each}
      </nav>
    {/if}
  </div>
  {#if marks.data || !marks.problem}
    <!-- Until the marks are there every item is drawn open: the map has its size from the beginning. -->
    <div class={['stack', 'tight', !marks.data && 'coming']}>
      <div class={['legend', !counts && 'unknown']}><ItemLegend counts={counts ?? room} {is_over} {is_judged} /></div>
      <ItemMap marks={marks.data?.marks ?? '0'.repeat(task.items)} subjects={task.subjects} task={name} {is_judged} open={(number) => item_path(job, run, name, number)} />
      {#if has_scorer && is_judged}<p class="caption">The map follows the task’s main metric, not muster_acc.</p>{/if}
    </div>
  {/if}
  {#if detail.state === 'done' && is_judged}<OtherRuns {detail} task={name} by_muster={has_scorer} />{/if}
  {#if marks.problem}<ProblemBox problem={marks.problem} what="The item map" again={() => void marks.load()} />{/if}
</section>

{@render children()}

<section class="card stack" id="list" aria-labelledby="list-title">
  <h2 id="list-title" class="visually-hidden">List of items</h2>
  <div class="row apart">
    <div class="row">{#if has_scorer && is_judged}<span class="second small-text">By the main metric:</span>{/if}<Filters name="only" {choices} label="Filter items" /></div>
    {#if is_readable && text_status !== 'private'}<Search label="Search prompts and answers" />{/if}
  </div>
  {#if task.misses && causes.length > 0}<div class="row"><span class="second small-text">Misses by {grading_metric(task.misses)}:</span><Filters name="only" choices={causes} label="Filter by cause" /></div>{/if}
  {#if text_status !== 'shown'}<p class="second small-text">{kNoText[text_status]}</p>{/if}
  <NewRows count={fresh} again={() => void items.load()} />
  <Shown of={items} what="The list of items" bars={8}>
    {#snippet children(data)}
      {#if data.items.length === 0}<Empty says={nothing}><a class="button" href={with_query({ only: null, q: null })}>All items</a></Empty>
      {:else}<ItemTable items={data.items} {job} {run} task={name} />{/if}
    {/snippet}
  </Shown>
  {#if in_order && (from > 0 || last < size)}
    <nav class="row no-print" aria-label="Pagination">
      <span class="second small-text">Items {count(from)} to {count(last - 1)} of {count(size)}</span>
      {#if from > 0}<a class="button small" href={with_query({ from: from > kPage ? String(from - kPage) : null })}>Previous</a>{/if}
      {#if last < size}<a class="button small" href={with_query({ from: String(last) })}>Next</a>{/if}
    </nav>
  {:else if !in_order && items.data}<Pager next={items.data.next} says={items.data.matching === null ? '' : `${count(items.data.matching)} in total`} />{/if}
</section>

<style>
  .coming { opacity: 0.5 }
  .legend { padding-bottom: 0.25rem }
  .unknown { visibility: hidden }
  nav a { padding: 0.25rem 0; text-decoration: none }
  nav a[aria-current] { color: var(--text); font-weight: 600; border-bottom: 2px solid var(--link) }
</style>
