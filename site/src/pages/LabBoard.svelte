<script lang="ts">
  // The leaderboards of the lab's own questions: one of them, by default the latest, and a list of all.
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import Definition from '../parts/display/Definition.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import Underscored from '../parts/display/Underscored.svelte';
  import When from '../parts/display/When.svelte';
  import BoardTables from '../parts/lab/BoardTables.svelte';
  import BoardTabs from '../parts/lab/BoardTabs.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import { describe_board, own_board_path } from '../parts/lab/boards.ts';
  import { carrying, kByLmEval, verdict_of } from '../parts/scores/verdict.ts';
  import { GET } from '../lib/api.ts';
  import { count } from '../lib/format.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  let { params }: { params: Record<string, string> } = $props();

  const kMaxBoards = 100;
  const kVerdicts = [{ by: '', text: 'Each run’s leading verdict' }, { by: 'default', text: 'The job’s own muster_acc' }, { by: kByLmEval, text: 'lm-eval’s metric' }];
  const is_member = $derived(session.user !== null || session.is_local);
  const verdict = $derived(verdict_of(place.query));
  const boards = resource((signal) => GET('/boards', { params: { query: { limit: kMaxBoards, verdict } }, signal }), { when: () => is_member });
  const all = $derived(boards.data?.items ?? []);
  const id = $derived(params['board'] ?? all[0]?.id ?? '');
  const detail = resource((signal) => GET('/boards/{id}', { params: { path: { id }, query: { verdict } }, signal }), { when: () => is_member && id !== '', identity: () => id });
</script>

<svelte:head><title>{detail.data ? `${detail.data.board.task} · ` : ''}Own questions · Leaderboard · muster</title></svelte:head>

{#if !is_member}
  {#if session.known}<NeedsSignIn title="Leaderboard" why="Sign in to see the boards of the lab’s own questions." />{:else}<WhoAsks />{/if}
{:else}
  <h1>Leaderboard</h1>
  <BoardTabs at="own" />
  {#if id !== ''}
    <section class="card stack tight" aria-label="Board">
      <Shown of={detail} what="The board" bars={6}>
        {#snippet children(data)}
          <div class="row">
            <div class="grow">
              <h2 dir="auto"><Underscored text={data.board.task} /></h2>
              <p class="second small-text"><bdi>{describe_board(data.board, all)}</bdi></p>
            </div>
            {#if data.has_muster_acc || place.query.has('by')}
              <select aria-label="Verdict by" value={place.query.get('by') ?? ''} onchange={(event) => { go(with_query({ by: event.currentTarget.value }), { replace: true }); }}>
                {#each kVerdicts as { by, text } (by)}<option value={by}>{text}</option>{/each}
              </select>
            {/if}
          </div>
          <BoardTables detail={data} />
          <p class="caption">
            {session.is_local ? 'These are your own questions, not a public benchmark.' : 'These are the lab’s own questions, not a public benchmark. Visitors see the scores of public runs, but not this board.'}
            A <Definition term="rank" text="rank" /> is a range where the scores’ own intervals overlap. Ranks are unpaired, so the paired difference from the first row can be clear even within such a range.
          </p>
        {/snippet}
      </Shown>
    </section>
  {/if}
  {#if all.length !== 1 || all[0]?.id !== id}
    <section class="card" aria-labelledby="boards-title">
      <h2 id="boards-title">All boards</h2>
      <Shown of={boards} what="The list of boards" bars={3}>
        {#snippet children(list)}
          {#if list.items.length === 0}
            <Empty says="No file of questions has been scored yet. Runs of the same questions will form a board here:">
              <code class="text-block">muster run{session.is_local ? ' --local' : ''} --llm_name MODEL OTHER_MODEL --tasks questions.csv</code>
            </Empty>
          {:else}
            <table class="table">
              <thead><tr><th scope="col">Questions</th><th scope="col" class="right">Runs</th><th scope="col" class="right">Latest</th></tr></thead>
              <tbody>
                {#each list.items as one (one.id)}
                  <tr class={{ chosen: one.id === id }}>
                    <td>
                      <a href={carrying(own_board_path(one), place.query, ['by'])} aria-current={one.id === id ? 'true' : undefined} dir="auto"><Underscored text={one.task} /></a>
                      <bdi class="second">{describe_board(one, list.items)}</bdi>
                    </td>
                    <td class="right">{count(one.run_count)}</td>
                    <td class="right second"><When ms={one.latest_ms} /></td>
                  </tr>
                {/each}
              </tbody>
            </table>
          {/if}
        {/snippet}
      </Shown>
    </section>
  {/if}
  {#if boards.data?.is_complete === false}<p class="caption">The boards cover the latest 1,000 runs of own questions, and the list has the latest {kMaxBoards} boards.</p>{/if}
{/if}

<style>
  td a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem; margin-right: 0.5rem }
  td bdi { display: inline-block }
</style>
