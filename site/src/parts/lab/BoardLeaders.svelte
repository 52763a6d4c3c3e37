<script lang="ts">
  // Some boards, each with its first rows.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { unit_of } from '../../lib/score_unit.ts';
  import { checkpoint_label, with_options } from '../../lib/model_options.ts';
  import { rank } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  import { describe_board, own_board_path } from './boards.ts';
  let { boards }: { boards: Schemas['BoardSummary'][] } = $props();
</script>

<ul class="plain-list stack">
  {#each boards as board (board.id)}
    {@const unit = unit_of(board, ...board.runs.map((run) => run.value))}
    <li>
      <a href={own_board_path(board)} dir="auto"><Underscored text={board.task} /></a>
      <p class="caption" dir="auto">{counted(board.run_count, 'run')} by {board.metric}{board.higher_is_better ? '' : ' ↓'} on {describe_board(board, boards)}</p>
      <ol class="plain-list small-text">
        {#each board.runs as run (`${run.job}.${String(run.run)}`)}
          {@const label = with_options(checkpoint_label(run.model), run.model)}
          {@const own = run.settings.join(', ')}
          <li>
            <span class="rank second" title={run.not_ranked}><span class="visually-hidden">Rank </span>{rank(run.rank)}</span>
            <span class="cut" title="{label} {own}"><bdi>{label}</bdi> <bdi class="second">{own}</bdi></span>
            <span class="no-wrap"><strong>{unit.score(run.value)}</strong>{#if run.interval}<span class="interval second">({unit.range(run.interval)})</span>{/if}</span>
          </li>
        {/each}
      </ol>
    </li>
  {/each}
</ul>

<style>
  a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  ol { margin-top: 0.25rem }
  ol li { display: grid; grid-template-columns: 2.5rem minmax(0, 1fr) auto; gap: 0.5rem; padding-block: 0.1rem }
  .rank { white-space: nowrap }
  .interval { margin-left: 0.35em }
  @media (max-width: 479px) {
    .cut { white-space: normal }
    .no-wrap { text-align: right }
    .interval { display: block; font-size: var(--size-12) }
  }
</style>
