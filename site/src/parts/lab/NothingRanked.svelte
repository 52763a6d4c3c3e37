<script lang="ts">
  // For a leaderboard without a rank: what was run instead, and how to get one.
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { go, place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { sign_in_path } from '../../lib/way_back.ts';
  import Copy from '../controls/Copy.svelte';
  import SubmitLink from '../controls/SubmitLink.svelte';
  import Shown from '../display/Shown.svelte';
  import { kOwnBoards } from './boards.ts';
  import { unranked_runs } from './unranked.ts';

  const kMaxJobs = 50;
  const done = resource((signal) => GET('/jobs', { params: { query: { state: ['done'], limit: kMaxJobs } }, signal }));
  // Unless the reader has asked for this tab, the one that has ranks opens instead. The page itself may add `show`.
  const may_leave = $derived([...place.query.keys()].every((key) => key === 'show') && (session.user !== null || session.is_local));
  const own = resource((signal) => GET('/boards', { params: { query: { limit: 1, verdict: 'leading' } }, signal }), { when: () => may_leave });
  $effect(() => {
    if (may_leave && own.data?.items.length) go(kOwnBoards, { replace: true });
  });
  const command = $derived(`muster run${session.is_local ? ' --local' : ''} --llm_name EleutherAI/pythia-14m --tasks tinyMMLU`);
</script>

<section class="card stack tight" aria-labelledby="unranked-title">
  <h2 id="unranked-title">Nothing is ranked yet</h2>
  <Shown of={done} what="The list of runs" bars={2}>
    {#snippet children(page)}
      {#if page.items.length === 0}<p class="second">No run has finished.</p>
      {:else}
        {#if page.next !== null}<p class="second">Of the latest {kMaxJobs} runs:</p>{/if}
        <ul>{#each unranked_runs(page.items) as { runs, why } (why)}<li><bdi class="strong">{runs}.</bdi> {why}</li>{/each}</ul>
        {#if page.items.some((job) => job.uploaded)}
          <p>
            {#if session.user !== null || session.is_local}Runs of the same questions have <a href={kOwnBoards}>boards of their own</a>.
            {:else}<a href={sign_in_path(kOwnBoards)}>Sign in</a> to see the boards of the lab’s own questions.{/if}
          </p>
        {/if}
      {/if}
    {/snippet}
  </Shown>
  <p>For a ranked score, run a whole public benchmark, without <code>--limit</code>{#if !session.is_local}, <code>--private</code>{/if} or model options:</p>
  <p class="row"><code class="text-block">{command}</code><Copy text={command} what="the command" /></p>
  <p class="row"><SubmitLink /><a class="button" href="/jobs">All runs</a></p>
</section>

<style>
  #unranked-title { margin-bottom: 0 }
  ul { margin: 0; padding-left: 1.1rem }
</style>
