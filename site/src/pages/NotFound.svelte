<script lang="ts">
  import { go, place } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  let text = $state('');
  const last = $derived(place.path.split('/').filter((part) => part !== '').at(-1) ?? '');
  const is_id = $derived(/^[0-9a-f]{6,16}$/.test(last));

  // An id goes to what it names, anything else is looked for among jobs.
  const path_to = (wanted: string) => (/^[0-9a-f]{16}$/.test(wanted) ? `/jobs/${wanted}` : `/jobs?q=${encodeURIComponent(wanted)}`);
  function search(event: SubmitEvent) {
    event.preventDefault();
    if (text.trim() !== '') go(path_to(text.trim()));
  }
</script>

<svelte:head><title>Not found · muster</title></svelte:head>

<h1>Page not found</h1>
<p class="prose">There is no page at <code dir="auto">{place.path}</code>.</p>
{#if is_id}<p class="second prose">This address ends in what looks like an ID. <a href={path_to(last)}>Search for it among the jobs</a>, or check whether it belongs to another pool.</p>{/if}
<form class="row" onsubmit={search}><input class="find" type="search" bind:value={text} aria-label="Search by model or job ID" placeholder="Search by model or job ID" /><button>Search</button></form>
<p class="row">{#if !session.is_local}<a class="button" href="/">Pool overview</a>{/if}<a class="button" href="/leaderboard">Leaderboard</a><a class="button" href="/jobs">{session.is_local ? 'Experiments' : 'Jobs'}</a>{#if !session.is_local}<a class="button" href="/join">Lend a machine</a>{/if}</p>

<style>
  .find { max-width: 20rem }
</style>
