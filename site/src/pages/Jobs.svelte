<script lang="ts">
  // What runs, waits, failed? Failed and cancelled ones stay: nothing vanishes.
  import { untrack } from 'svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Filters from '../parts/controls/Filters.svelte';
  import JobRows from '../parts/jobs/JobRows.svelte';
  import NewRows from '../parts/controls/NewRows.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SubmitLink from '../parts/controls/SubmitLink.svelte';
  import { GET, type Schemas } from '../lib/api.ts';
  import { ends_without_result_event, is_new_to, with_job_event, with_scores } from '../lib/events.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { run_word } from '../lib/words.ts';
  import { place } from '../lib/router.svelte.ts';

  const kStates: Schemas['JobState'][] = ['running', 'waiting', 'done', 'failed', 'cancelled'];
  const shown_states = $derived((place.query.get('state') ?? '').split(',').filter((word): word is Schemas['JobState'] => (kStates as string[]).includes(word)));
  const is_mine = $derived(place.query.get('state') === 'mine');
  const filters = $derived({
    state: shown_states.length > 0 ? shown_states : undefined, mine: is_mine || undefined,
    q: place.query.get('q') ?? undefined, model: place.query.get('model') ?? undefined, task: place.query.get('task') ?? undefined,
    machine: place.query.get('machine') ?? undefined, cursor: place.query.get('cursor') ?? undefined,
  });
  const page = resource((signal) => GET('/jobs', { params: { query: { ...filters, verdict: 'leading' } }, signal }));
  const pool = resource((signal) => GET('/pool', { signal }));
  const counts = $derived(pool.data?.jobs);
  const all = $derived(counts ? kStates.reduce((sum, state) => sum + counts[state], 0) : null);

  // What is being read stays where it is: of runs that the list lacks it is said how many they are. An event does not say
  // whether another filter than that by state lets its run through, and new ones stand on the first page.
  const is_of_all = $derived(!filters.q && !filters.model && !filters.task && !filters.machine);
  const can_be_new = $derived(is_of_all && !is_mine && !filters.cursor);
  let fresh = $state(0);
  const seen = new Set<string>();  // With the states that were shown: a run that had just begun is news again among those that are done.
  listen(() => ['pool'], {
    pool: (event) => pool.change((data) => ({ ...data, jobs: event.jobs })),
    job: (event) => {
      const key = run_word(event.job, event.run), news = `${key} ${shown_states.join()}`;
      if (ends_without_result_event(page.data?.items ?? [], event)) page.soon();
      if (!page.data) page.again();
      else if (page.data.items.some((job) => run_word(job.job, job.run) === key)) page.change((data) => with_job_event(data, event));
      else if (can_be_new && !seen.has(news) && is_new_to(shown_states, event)) {
        seen.add(news);
        ++fresh;
      }
    },
    result: (event) => page.change((data) => with_scores(data, event)),
    resync: () => (page.again(), pool.again()),
  });
  $effect(() => {
    void page.at_ms;
    fresh = 0;
  });

  // How many there are is known of all jobs, and not of those that are searched for.
  const choices = $derived([
    { value: '', text: 'All', count: is_of_all ? all : null },
    ...kStates.map((state) => ({ value: state as string, text: state.charAt(0).toUpperCase() + state.slice(1), count: is_of_all ? (counts?.[state] ?? null) : null })),
    ...(session.user ? [{ value: 'mine', text: 'Mine' }] : []),
  ]);
  function what_is_missing(): string {
    const job = `${shown_states.join(' or ')} job`.trim();
    if (filters.q) return `No ${job}s${is_mine ? ' of yours' : ''} match “${filters.q}”.`;
    if (!is_of_all) return `No ${job}s match this filter.`;
    if (is_mine) return 'You have not submitted any jobs yet.';
    if (shown_states.length > 1) return `There are no ${job}s.`;
    return shown_states.length === 0 ? `No ${session.user || session.is_local ? '' : 'public '}jobs have been submitted yet.`
      : { running: 'No jobs are running.', waiting: 'No jobs are waiting.', done: 'No jobs have finished yet.', failed: 'No jobs have failed.', cancelled: 'No jobs were cancelled.' }[shown_states[0]!];
  }
  // Of the list that is there: another one, which is on its way, need not be empty.
  const nothing = $derived((void page.at_ms, untrack(what_is_missing)));
  const title = $derived(counts && counts.running > 0 ? `(${counts.running}) Jobs · muster` : 'Jobs · muster');
</script>

<svelte:head><title>{title}</title></svelte:head>

<div class="row apart">
  <h1>Jobs</h1>
  <SubmitLink primary />
</div>
<div class="row apart">
  <Filters name="state" {choices} label="Filter jobs" />
  <Search label={session.user ? 'Search by name, model or job ID' : 'Search by model or job ID'} />
</div>
{#if page.data?.items.some((job) => job.private)}<p class="second small-text">The counts do not include private runs.</p>{/if}
{#if filters.machine}<p class="second">Showing jobs that machine <a class="mono" href="/machines/{filters.machine}">{filters.machine.slice(0, 8)}</a> worked on. <a href="/jobs">All jobs</a></p>{/if}
{#if filters.model}<p class="second">Showing jobs for {filters.model}. <a href="/jobs">All jobs</a></p>{/if}
{#if place.query.get('notice') === 'kept'}<p class="card" role="status">The run is no longer yours. It stays in the pool, because another researcher has submitted it too.</p>{/if}
<NewRows count={fresh} again={() => void page.load()} />
<section class="card" aria-label="Jobs">
  <Shown of={page} what="The list of jobs" bars={8}>
    {#snippet children(data)}
      {#if data.items.length === 0}
        <Empty says={nothing}>
          {#if !is_of_all || shown_states.length > 0}<a class="button" href="/jobs">All jobs</a>
          {:else}<SubmitLink />{/if}
        </Empty>
      {:else}<JobRows jobs={data.items} />{/if}
      {#if session.known && !session.user && !session.is_local}<p class="second small-text">Runs of the lab’s own files and checkpoints are listed only for signed-in users.</p>{/if}
    {/snippet}
  </Shown>
</section>
{#if page.data}<Pager next={page.data.next} />{/if}
