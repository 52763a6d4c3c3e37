<script lang="ts">
  // Ranks the runs of one task against a baseline, as the terminal does after a sweep.
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import { run_path, run_word } from '../../lib/words.ts';
  import Shown from '../display/Shown.svelte';
  import { changed_path } from '../scores/comparison.ts';
  import Notes from '../scores/Notes.svelte';
  import RankingTable from '../scores/RankingTable.svelte';
  import { carrying, verdict_of } from '../scores/verdict.ts';
  import type { RankableTask } from './experiment_scores.ts';
  // There is at least one task.
  let { tasks }: { tasks: RankableTask[] } = $props();

  const kMaxRankedRuns = 16;
  const id = $props.id();
  const chosen = $derived(tasks.find(({ task }) => task === place.query.get('rank')) ?? tasks[0]!);
  const task = $derived(chosen.task), verdict = $derived(verdict_of(place.query));
  const listed = $derived(chosen.runs.slice(0, kMaxRankedRuns));
  // Strings, so that a reloaded page with the same runs does not rank them again.
  const runs = $derived(listed.map(({ word }) => word).join(','));
  const baseline = $derived((listed.find(({ word }) => word === place.query.get('baseline')) ?? listed[0]!).word);
  const ranking = resource((signal) => GET('/ranking', { params: { query: { runs, task, verdict, baseline } }, signal }), { identity: () => task });
</script>

<section class="card stack tight" aria-labelledby={id}>
  <div class="row">
    <h2 {id} class="grow">Ranking{#if tasks.length === 1}&nbsp;on <bdi>{task}</bdi>{/if}</h2>
    {#if tasks.length > 1}
      <select aria-label="Task of the ranking" value={task} onchange={(event) => go(with_query({ rank: event.currentTarget.value, baseline: null }), { replace: true })}>
        {#each tasks as one (one.task)}<option value={one.task}>{one.task}</option>{/each}
      </select>
    {/if}
    <select aria-label="Baseline of the ranking" value={baseline} onchange={(event) => go(with_query({ baseline: event.currentTarget.value }), { replace: true })}>
      {#each listed as { word, label } (word)}<option value={word}>Baseline: {label}</option>{/each}
    </select>
  </div>
  <Shown of={ranking} what="The ranking" bars={3}>
    {#snippet children(data)}
      {#each data.tasks as ranked, index (index)}
        {@const base = data.runs[ranked.rows.find((row) => row.is_baseline)!.index]!}
        <RankingTable {ranked}>
          {#snippet name(row)}
            {@const run = data.runs[row.index]!}
            <a href={carrying(`${run_path(run.job, run.run)}?task=${encodeURIComponent(task)}`, place.query, ['by'])} dir="auto" data-row>{listed.find(({ word }) => word === run_word(run.job, run.run))?.title ?? run.model.name}</a>
            {#if row.flipped}<a class="caption" href={changed_path(base, run, task, place.query.get('by'))}>flipped answers</a>{/if}
          {/snippet}
        </RankingTable>
      {/each}
      <Notes notes={[...data.warnings, ...data.run_notes]} title="Warnings" />
    {/snippet}
  </Shown>
  {#if chosen.runs.length > kMaxRankedRuns}<p class="caption">These are the first {kMaxRankedRuns} of {chosen.runs.length} runs.</p>{/if}
</section>

<style>
  h2 { margin-bottom: 0 }
  select { max-width: min(100%, 24rem); text-overflow: ellipsis }
  a { display: inline-block; min-height: 1.5rem; margin-right: 0.25rem }
</style>
