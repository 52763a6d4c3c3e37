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
  const is_visitor = $derived(session.user === null && !session.is_local);
  // Unless the reader has asked for this tab, the one that has ranks opens instead. The page itself may add `show`.
  const may_leave = $derived([...place.query.keys()].every((key) => key === 'show') && !is_visitor);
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
      {#if page.items.length === 0}<p class="second">No {is_visitor ? 'public ' : ''}run has finished.</p>
      {:else}
        {#if page.next !== null}<p class="second">Of the latest {kMaxJobs} runs:</p>{/if}
        <ul>{#each unranked_runs(page.items) as { runs, why } (why)}<li><bdi class="strong">{runs}.</bdi> {why}</li>{/each}</ul>
        {#if !is_visitor && page.items.some((job) => job.uploaded)}<p>Runs of the same questions have <a href={kOwnBoards}>boards of their own</a>.</p>{/if}
      {/if}
      {#if is_visitor}<p><a href={sign_in_path(kOwnBoards)}>Sign in</a> to see the runs of the lab’s own files and checkpoints.</p>{/if}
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
