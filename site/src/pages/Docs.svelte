<script lang="ts">
  import LmEvalNote from '../parts/scores/LmEvalNote.svelte';
  import { session } from '../lib/session.svelte.ts';

  const pages = [
    { to: '/docs/scores', title: 'Understanding scores', text: 'Confidence intervals, ranks, votes, differences from lm-eval, and a glossary.' },
    { to: '/docs/lending', title: 'Lending a machine', text: 'What a worker receives and uses, how to stop it, and what quarantine means.' },
    { to: '/docs/api', title: 'API', text: 'The website’s data as JSON, with API tokens and a live event stream.' },
    { to: '/docs/problems', title: 'Errors', text: 'What each error means and how to resolve it.' },
  ].filter((page) => !session.is_local || page.to !== '/docs/lending');
</script>

<svelte:head><title>Docs · muster</title></svelte:head>

<h1>Docs</h1>
<p class="prose">
  muster evaluates language models on a pool of lent machines, such as lab servers, office PCs and cluster nodes. You submit a job with one
  command and get a table of scores, even if machines leave during the run. By default, two machines compute each answer and the results
  are compared.
</p>
<LmEvalNote />
<ul class="plain-list cards">
  {#each pages as page (page.to)}
    <li class="card"><h2><a href={page.to}>{page.title}</a></h2><p class="second">{page.text}</p></li>
  {/each}
</ul>
<p class="prose">
  {#if session.is_local}<code>muster ls tasks</code> lists{:else}The <a href="/submit">submit page</a> and <code>muster ls tasks</code> list{/if} the built-in tasks, and <code>muster --help</code> lists the
  commands. The full manual begins at <code>docs/README.md</code> in muster’s source.
</p>

<style>
  .cards { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 16rem), 1fr)); gap: 1rem }
  h2 { margin: 0 0 0.35rem }
</style>
