<script lang="ts">
  // One board of the lab's own questions, with a table for each metric.
  import type { Schemas } from '../../lib/api.ts';
  import { count } from '../../lib/format.ts';
  import { checkpoint_label, with_options } from '../../lib/model_options.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { rank as rank_text, run_path } from '../../lib/words.ts';
  import { changed_path } from '../scores/comparison.ts';
  import Notes from '../scores/Notes.svelte';
  import RankingTable from '../scores/RankingTable.svelte';
  import { carrying } from '../scores/verdict.ts';
  import { model_details, short_name } from './boards.ts';
  let { detail }: { detail: Schemas['BoardDetail'] } = $props();

  const board = $derived(detail.board);
  const run_at = (index: number) => board.runs[index] as Schemas['BoardRun'];
  const facts_of = (run: Schemas['BoardRun']) => [
    short_name(run), ...model_details(run, board.runs), run.private ? 'private' : '',
    run.votes === 1 && !session.is_local ? 'not cross-checked' : '',
  ].filter((fact) => fact !== '').join(' · ');
</script>

{#each detail.tasks as ranked (ranked.metric)}
  <RankingTable {ranked}>
    {#snippet rank(row)}{rank_text(run_at(row.index).rank)}{/snippet}
    {#snippet name(row)}
      {@const run = run_at(row.index)}
      {@const first = ranked.rows.find((one) => one.is_baseline)}
      <a href={carrying(`${run_path(run.job, run.run)}?task=${encodeURIComponent(board.task)}`, place.query, ['by'])} dir="auto" data-row>{with_options(checkpoint_label(run.model), run.model)}</a>
      <bdi class="caption">{facts_of(run)}</bdi>
      {#if row.flipped && first}<a class="caption" href={changed_path(run_at(first.index), run, board.task, place.query.get('by'))}>flipped answers</a>{/if}
      {#if run.not_ranked !== undefined}<span class="caption why">No rank. {run.not_ranked}</span>{/if}
    {/snippet}
  </RankingTable>
{/each}
{#if board.run_count > board.runs.length}<p class="caption">These are the first {count(board.runs.length)} of {count(board.run_count)} runs.</p>{/if}
<Notes notes={[...detail.warnings, ...detail.run_notes]} title="Warnings" />

<style>
  a { display: inline-block; min-height: 1.5rem; margin-right: 0.25rem }
  .why { display: block }
</style>
