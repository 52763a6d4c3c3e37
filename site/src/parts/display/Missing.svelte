<script lang="ts">
  // Asked for, and not there: a page of ours with a way on.
  import type { Problem } from '../../lib/api.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { sign_in_path } from '../../lib/way_back.ts';
  import { capital, model_path } from '../../lib/words.ts';
  let { problem, what, asked }: { problem: Problem; what: string; asked: string } = $props();
</script>

<h1>{problem.status === 410 ? `This ${what} is no longer available` : `${capital(what)} not found`}</h1>
<p class="prose">{capital(problem.detail ?? problem.title)}</p>
{#if problem.near && problem.near.length > 0}
  <p>Similar names: {#each problem.near as name, i (name)}{i > 0 ? ', ' : ''}<a href={model_path({ name, commit: '', is_directory: false })}>{name}</a>{/each}</p>
{/if}
{#if problem.status === 404 && what !== 'machine' && session.known && !session.user && !session.is_local}<p class="prose">Runs of a lab’s own files and checkpoints need a <a href={sign_in_path(location.pathname + location.search)}>sign-in</a>.</p>{/if}
{#if (what === 'job' || what === 'machine') && !session.is_local}<p class="second prose">You requested <code>{asked}</code>. Check that this {what} ID has 16 hexadecimal digits and belongs to this pool.</p>{/if}
{#if session.is_local}<p class="row"><a class="button" href="/">Experiments</a></p>
{:else}<p class="row"><a class="button" href="/">Pool overview</a><a class="button" href="/jobs">Jobs</a><a class="button" href="/leaderboard">Leaderboard</a><a class="button" href="/machines">Machines</a></p>{/if}
