<script lang="ts">
  // Whether what is shown is as it is now: a full dot, or a hollow one and since when not. Either this website is not
  // heard, or it does not hear the pool’s server.
  import { live } from '../../lib/live.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { clock } from '../../lib/time.ts';
  const silence = $derived(live.state === 'live' ? live.silence : null);
</script>

{#if silence || live.state === 'lost'}
  <span class="dot lost" role="status" title={silence ? 'The pool’s server is not responding.' : undefined}>
    <svg width="10" height="10" viewBox="0 0 10 10" aria-hidden="true"><circle cx="5" cy="5" r="3.5" fill="none" stroke="var(--failed)" stroke-width="1.5" /></svg>
    {session.is_local ? 'muster view has not answered' : 'not live'} since {clock(silence?.since_ms ?? live.since_ms)}{#if silence}<span class="visually-hidden">: the pool’s server is not responding</span>{/if}
  </span>
{:else if live.state === 'live' && !session.is_local}
  <span class="dot"><svg width="10" height="10" viewBox="0 0 10 10" aria-hidden="true"><circle cx="5" cy="5" r="4" fill="var(--settled)" /></svg>live</span>
{/if}

<style>
  .dot { display: inline-flex; align-items: center; gap: 0.4rem; font-size: var(--size-13); color: var(--text-2); white-space: nowrap }
  .lost { color: var(--text) }
</style>
