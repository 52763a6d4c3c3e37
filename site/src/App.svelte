<script lang="ts">
  import { onMount, tick, type Component } from 'svelte';
  import Footer from './parts/frame/Footer.svelte';
  import Header from './parts/frame/Header.svelte';
  import Keys from './parts/frame/Keys.svelte';
  import MoveToTls from './parts/account/MoveToTls.svelte';
  import { kIsOpenNetwork, needs_tls } from './lib/access/transport.ts';
  import NeedsSignIn from './parts/account/NeedsSignIn.svelte';
  import { place, scroll_back, take_scroll } from './lib/router.svelte.ts';
  import { match } from './routes.ts';
  import { session } from './lib/session.svelte.ts';

  let Page = $state.raw<Component<{ params: Record<string, string> }> | null>(null);
  let params = $state.raw<Record<string, string>>({});
  let failed = $state(false);
  let is_first = true;
  let announced = $state('');

  const kOpenToVisitors = /^\/(sign-in|register|verify|unsubscribe|forgot|reset|docs)(\/|$)/;
  const must_sign_in = $derived(session.site.requires_sign_in && !session.user && !kOpenToVisitors.test(place.path));

  onMount(() => void session.ask());

  // The page of a path is fetched when it is first gone to; until it is there the one before stays.
  $effect(() => {
    const found = match(place.next);
    let is_current = true;
    found.load().then(
      async (module) => {
        if (!is_current) return;
        failed = false;
        Page = module.default;
        params = found.params;
        place.enter();  // With its page: the one before would ask for what this address means to it.
        await tick();
        arrived();
      },
      () => is_current && (failed = true),
    );
    return () => void (is_current = false);
  });

  function arrived() {
    if (!is_first) tell_page();
    is_first = false;
    // Where it was left, else at the place that the link names: the browser looked for that before the page was there.
    const scroll = take_scroll(), named = document.getElementById(location.hash.slice(1));
    if (scroll !== null) scroll_back(scroll);
    else if (named) named.scrollIntoView();
    else scrollTo(0, 0);
  }
  // A route change is a new page for those who listen, too: focus on its heading, its title said. A heading that comes from
  // the server takes the place of another, and has the focus then.
  let watcher: MutationObserver | undefined;
  function tell_page() {
    const heading = document.querySelector<HTMLElement>('main h1');
    heading?.setAttribute('tabindex', '-1');
    heading?.focus({ preventScroll: true });
    announced = document.title;
    watcher?.disconnect();
    watcher = new MutationObserver(() => {
      if (heading?.isConnected) return;
      watcher?.disconnect();
      if (document.activeElement === document.body) tell_page();
    });
    watcher.observe(document.getElementById('main')!, { childList: true, subtree: true });
  }
</script>

<a class="skip" href="#main">Skip to content</a>
<Header />
<main id="main" tabindex="-1">
  {#if failed}
    <h1>This page could not be loaded</h1>
    <p class="second">The server is unavailable, or it was upgraded after you opened this tab.</p>
    <p><button onclick={() => location.reload()}>Reload</button></p>
  {:else if kIsOpenNetwork && needs_tls(place.path, location.hash)}
    {#key place.path}<MoveToTls />{/key}
  {:else if must_sign_in}
    {#key place.path}
      <NeedsSignIn title="Sign in" why="This pool is private. Sign in to see its runs, machines and leaderboard." />
    {/key}
  {:else if Page}
    {#key place.path}
      <Page {params} />
    {/key}
  {/if}
</main>
<Footer />
<Keys />
<p class="visually-hidden" aria-live="polite">{announced}</p>

<style>
  .skip { position: absolute; left: 1rem; top: -4rem; z-index: 3; background: var(--card); padding: 0.5rem 1rem; border-radius: 6px }
  .skip:focus { top: 0.5rem }
  main { max-width: 85rem; margin: 0 auto; padding: 1.5rem 1.5rem 3rem; min-height: calc(100vh - 3.5rem); display: flex; flex-direction: column; gap: 1.5rem; min-width: 0 }
  /* As high as the window at least: the footer is not pushed about while a page fills. */
  main:focus { outline: none }
  @media (max-width: 639px) { main { padding: 1rem 1rem 2rem; gap: 1rem } }
</style>
