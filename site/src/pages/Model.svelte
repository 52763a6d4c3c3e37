<script lang="ts">
  // What is known of a model: its scores, how they moved over commits, its runs.
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import Copy from '../parts/controls/Copy.svelte';
  import Definition from '../parts/display/Definition.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import ExperimentOfLink from '../parts/experiments/ExperimentOfLink.svelte';
  import JobRows from '../parts/jobs/JobRows.svelte';
  import LmEvalNote from '../parts/scores/LmEvalNote.svelte';
  import Missing from '../parts/display/Missing.svelte';
  import NotesButton from '../parts/scores/NotesButton.svelte';
  import ScorerNote from '../parts/scores/ScorerNote.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SubmitLink from '../parts/controls/SubmitLink.svelte';
  import Sweeps from '../parts/scores/Sweeps.svelte';
  import Underscored from '../parts/display/Underscored.svelte';
  import UnrankedScores from '../parts/jobs/UnrankedScores.svelte';
  import When from '../parts/display/When.svelte';
  import { listed_scores } from '../parts/jobs/listed_scores.ts';
  import { GET, type Schemas } from '../lib/api.ts';
  import { ends_without_result_event, is_of_map, with_event } from '../lib/events.ts';
  import { bytes, count, counted, kNone, parameters } from '../lib/format.ts';
  import { kPercent, unit_of } from '../lib/score_unit.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { axis_of } from '../lib/scale.ts';
  import { board_path, is_of_scorer, metric_and_shots, model_path, rank, run_path, run_word, split_once } from '../lib/words.ts';
  let { params }: { params: Record<string, string> } = $props();

  // svelte-ignore state_referenced_locally
  const organisation = params['organisation']!, [name, commit] = split_once(params['name']!, '@');
  const asked = organisation === '-' ? name : `${organisation}/${name}`;
  const detail = resource((signal) => GET('/models/{organisation}/{name}', { params: { path: { organisation, name }, query: { verdict: 'leading', ...(commit !== '' && { commit }) } }, signal }));
  const compared = $derived(detail.data?.jobs.find((job) => job.state === 'done' && !job.uploaded && job.model.commit === detail.data?.model.commit));
  // Its runs as they go, and its scores once there are others.
  listen(() => ['pool'], {
    job: (event) => {
      if (ends_without_result_event(detail.data?.jobs ?? [], event)) detail.soon();
      detail.change((data) => ({ ...data, jobs: data.jobs.map((job) => with_event(job, event)) }));
    },
    result: (event) => {
      if (event.job.model === detail.data?.model.name) detail.soon();
    },
    resync: (event) => !is_of_map(event) && detail.again(),
  });
  const ends = (cell: Schemas['Cell']) => (cell.value === null ? [] : [cell.value, ...(cell.interval ? [cell.interval.low, cell.interval.high] : [])]);
  // Those of default runs come first, and the others under their settings.
  const scores = $derived([...(detail.data?.scores ?? [])].sort((a, b) => (a.column.settings?.label ?? '').localeCompare(b.column.settings?.label ?? '')));
  // The Compare page tests tasks, and no groups.
  const is_compared_by_scorer = (column: Schemas['Column']) => column.metric === 'muster_acc' && (detail.data?.jobs.some((job) => job.tasks.includes(column.task)) ?? false);
  // One axis for all proportions. Other values share no scale, so their intervals are written out.
  const shares = $derived(detail.data?.scores.filter((one) => unit_of(one.column, one.cell.value).is_share) ?? []);
  const axis = $derived(axis_of(shares.flatMap((one) => [...ends(one.cell), ...(one.column.chance === null ? [] : [one.column.chance])])));
</script>

<svelte:head><title>{detail.data?.model.label ?? detail.data?.model.name ?? asked} · muster</title></svelte:head>

<ExperimentOfLink />
<Shown of={detail} what="This model" bars={6}>
  {#snippet missing(problem)}
    <Missing {problem} what="model" {asked} />
    {#if organisation !== 'dir'}<p><SubmitLink model={asked} text="Evaluate this model" primary /></p>{/if}
  {/snippet}
  {#snippet children(data)}
    <header class="stack tight">
      <div class="row apart">
        <div class="row named"><h1 dir="auto">{data.model.label ?? data.model.name}</h1><Copy text={data.model.name} what="the model’s name" /></div>
        <span class="row no-print">
          {#if data.hub_url}<a class="button" href={data.hub_url} rel="noopener">View on Hugging Face</a>{/if}
          {#if !data.model.is_directory}<SubmitLink model={data.model.name + (commit === '' ? '' : '@' + data.model.commit)} text="Run again" />{/if}
          {#if compared}<a class="button" href="/compare?a={run_word(compared.job, compared.run)}">Compare with…</a>{/if}
        </span>
      </div>
      <p class="facts second small-text">
        <span>{parameters(data.model.parameters)} parameters</span>
        {#if data.bytes !== null}<span>{bytes(data.bytes)}</span>{/if}
        <span>{data.model.dtype}</span>
        <span class="mono">{data.model.is_directory ? 'digest' : 'commit'} {data.model.commit.slice(0, 12)}<Copy text={data.model.commit} what="the commit" /></span>
      </p>
    </header>

    {@const of_commit = data.jobs.filter((job) => job.model.commit === data.model.commit)}
    <section class="card">
      <h2>Scores</h2>
      {#if data.scores.length === 0 && of_commit.some((job) => listed_scores(job).some((one) => one.label !== ''))}<p class="second">No ranked run has finished yet. The other scores are below.</p>
      {:else if data.scores.length === 0}
        <Empty says={data.jobs.length === 0 ? 'This model has not been evaluated yet.' : 'No ranked run has finished yet.'}>
          {#if !data.model.is_directory}<SubmitLink model={data.model.name} text="Evaluate this model" primary />{/if}
        </Empty>
      {:else}
        <table class="table">
          <thead>
            <tr><th>Task</th><th class="wide"><Definition term="metric" text="Metric" /></th><th class="right"><Definition term="score" text="Score" /></th><th class="plot"><span class="visually-hidden">Confidence interval</span>{#if shares.length > 0}<AxisLine {axis} most={5} factor={kPercent.factor} />{/if}</th><th class="right wide"><Definition term="n" text="n" /></th><th class="wide"><Definition term="votes" text="Votes" /></th><th><Definition term="rank" text="Rank" /></th><th class="wide">Next better</th></tr>
          </thead>
          <tbody>
            {#each scores as one, at (board_path(one.column))}
              {@const unit = unit_of(one.column, one.cell.value)}
              {#if one.column.settings && one.column.settings.id !== scores[at - 1]?.column.settings?.id}<tr><td colspan="8" class="settings strong" dir="auto">With {one.column.settings.label}</td></tr>{/if}
              <tr>
                <td class="whole-words"><a href={run_path(one.cell.job, one.cell.run)}><Underscored text={one.column.task} /></a> {#if one.cell.job !== scores[at - 1]?.cell.job || one.column.task !== scores[at - 1]?.column.task}<NotesButton notes={one.cell.notes} about={one.column.task} />{/if}<span class="phone second"><Underscored text={metric_and_shots(one.column)} />{one.column.higher_is_better ? '' : ' ↓'}, n&nbsp;=&nbsp;{count(one.cell.n)}, {one.cell.votes} of {counted(one.cell.votes_wanted, 'vote')}</span></td>
                <td class="wide">{metric_and_shots(one.column)}{#if one.column.main && one.column.has_muster_acc}<span class="second">&nbsp;(main)</span>{/if}{#if !one.column.higher_is_better}{" "}<span class="second" title="Lower is better">↓</span>{/if}</td>
                <td class="right strong">{unit.score(one.cell.value)}</td>
                <td class="plot">
                  {#if one.cell.value !== null && !unit.is_share}<span class="second">{one.cell.interval ? unit.range(one.cell.interval) : 'no interval'}</span>
                  {:else if one.cell.value !== null}
                    <Interval {axis} value={one.cell.value} interval={one.cell.interval} chance={one.column.chance} hollow={one.cell.partial} />
                    <span class="visually-hidden">{one.cell.interval ? `between ${unit.score(one.cell.interval.low)} and ${unit.score(one.cell.interval.high)}` : 'no interval'}</span>
                  {:else}<span class="second">{one.cell.note ? `No score: ${one.cell.note}` : 'No score'}</span>{/if}
                </td>
                <td class="right wide">{count(one.cell.n)}</td>
                <td class="wide">{one.cell.votes} of {one.cell.votes_wanted}</td>
                <td><a href={board_path(one.column)}>{rank(one.rank)}</a></td>
                <td class="wide">{#if one.neighbour && (one.column.is_tested !== false || is_compared_by_scorer(one.column))}<a href="/compare?a={run_word(one.cell.job, one.cell.run)}&b={run_word(one.neighbour.job, one.neighbour.run)}&task={encodeURIComponent(one.column.task)}{is_of_scorer(one.column) ? '&by=default' : '&by=main'}">compare<span class="visually-hidden"> with {one.neighbour.model.label ?? one.neighbour.model.name}</span></a>{:else}<span class="second">{kNone}</span>{/if}</td>
              </tr>
            {/each}
          </tbody>
        </table>
        {#if scores.some((one) => is_of_scorer(one.column))}<ScorerNote />{/if}
        <LmEvalNote />
      {/if}
    </section>

    <UnrankedScores jobs={of_commit} />

    {#if data.jobs.length > 0}<Sweeps model={data.model} />{/if}

    <div class="columns">
      {#if data.histories.length > 0 || data.commits.length > 1}
        <section class="card stack">
          <h2>Scores by commit</h2>
          {#each data.histories as history (history.column.task + history.column.metric + history.column.filter)}
            {@const own = axis_of(history.points.flatMap((point) => ends(point.cell)))}
            {@const unit = unit_of(history.column, ...history.points.map((point) => point.cell.value))}
            <div class="stack tight">
              <h3 class="small-text">{history.column.task} <span class="second">{metric_and_shots(history.column)}{history.column.settings ? `, ${history.column.settings.label}` : ''}</span></h3>
              {#each history.points as point (point.commit)}
                <div class="point small-text"><a class="mono" href={model_path({ ...data.model, commit: point.commit }, true)}>{point.commit.slice(0, 8)}</a><span>{unit.score(point.cell.value)} <NotesButton notes={point.cell.notes} about={point.commit.slice(0, 8)} /></span><Interval axis={own} value={point.cell.value} interval={point.cell.interval} hollow={point.cell.partial} /></div>
              {/each}
              <div class="point"><span></span><span></span><AxisLine axis={own} factor={unit.factor} /></div>
            </div>
          {/each}
          <ul class="plain-list small-text stack tight">
            {#each data.commits as one (one.commit)}
              <li class="row"><a class="mono" href={model_path({ ...data.model, commit: one.commit }, true)}>{one.commit.slice(0, 8)}</a><span>{counted(one.runs, 'run')}</span><span class="second">first run <When ms={one.first_run_ms} /></span></li>
            {/each}
          </ul>
        </section>
      {/if}
      <section class="card">
        <h2>Runs</h2>
        <!-- Other directories may be called as this one is: a list by its name would have theirs. -->
        {#if data.jobs.length === 0}<p class="second">There are no runs yet.</p>{:else}<JobRows jobs={data.jobs} brief of_one />{#if !data.model.is_directory}<p class="more"><a href="/jobs?model={encodeURIComponent(data.model.name)}">All runs</a></p>{/if}{/if}
      </section>
    </div>
  {/snippet}
</Shown>
{#if !detail.data && !detail.is_missing}<h1 class="visually-hidden">{asked}</h1>{/if}

<style>
  .table .settings { padding-top: 1rem }
  .named { flex-wrap: nowrap }
  .facts { display: flex; flex-wrap: wrap; gap: 0.1rem 1.25rem; align-items: center }
  .facts .mono { display: inline-flex; align-items: center }
  .plot { width: 34%; min-width: 6rem; padding-inline: 0.5rem 1.25rem !important }
  td.plot { vertical-align: middle }
  .point { display: grid; grid-template-columns: 5.5rem 3.5rem minmax(0, 1fr); gap: 0.5rem; align-items: center }
  .more { padding-top: 0.5rem }
  .phone { display: none }
  @media (max-width: 639px) { .wide { display: none } .phone { display: block; font-size: var(--size-12) } .plot { min-width: 4.5rem; padding-inline: 0 0.5rem !important } }
</style>
