<script lang="ts">
  import LiveDot from './LiveDot.svelte';
  import Logo from './Logo.svelte';
  import { place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { sign_in_path } from '../../lib/way_back.ts';

  const all = [
    { to: '/', text: 'Pool', at: (path: string) => path === '/' || path === '/machines' },
    { to: '/leaderboard', text: 'Leaderboard', at: (path: string) => path.startsWith('/leaderboard') || path.startsWith('/models') },
    { to: '/jobs', text: 'Jobs', at: (path: string) => path.startsWith('/jobs') || path === '/submit' },
    { to: '/compare', text: 'Compare', at: (path: string) => path === '/compare' },
    { to: '/join', text: 'Lend a machine', at: (path: string) => path === '/join' },
  ];
  const local = [
    { to: '/', text: 'Experiments', at: (path: string) => /^\/($|experiments|jobs|checkpoints)/.test(path) },
    ...all.filter((link) => link.to === '/compare'),
  ];
  const links = $derived(session.is_local ? local : all.filter((link) => link.to !== '/compare' || !session.lacks('items')));
  const more = $derived(session.is_local ? [] : [
    ...(session.user ? [{ to: '/experiments', text: 'Experiments' }] : []),
    ...(session.user && !session.lacks('machines') ? [{ to: '/machines/mine', text: 'My machines' }] : []),
    ...(session.user ? [{ to: '/account', text: 'Account' }] : []),
    ...(session.user || session.lacks('accounts') ? [] : [{ to: sign_in_path([place.path, String(place.query)].filter((part) => part !== '').join('?')), text: 'Sign in' }]),
    ...(session.is_operator ? [{ to: '/operator', text: 'Operator' }] : []),
  ]);
  let menu = $state<HTMLElement>();
  $effect(() => {
    void place.next;
    menu?.hidePopover?.();
  });
</script>

<header>
  <div class="inside">
    <a class="brand" href="/" aria-label="muster home page"><Logo /><span>muster</span></a>
    <nav class="wide" aria-label="Main">
      {#each links as link (link.to)}
        <a href={link.to} aria-current={link.at(place.next) ? 'page' : undefined}>{link.text}</a>
      {/each}
    </nav>
    <div class="end">
      <LiveDot />
      <nav class="wide" aria-label="User" hidden={session.is_local}>
        {#each more as link (link.to)}
          <a href={link.to} aria-current={place.next.startsWith(link.to) ? 'page' : undefined}>{link.text}</a>
        {/each}
      </nav>
      <button class="menu-button quiet" popovertarget="menu">
        <svg width="18" height="18" viewBox="0 0 18 18" aria-hidden="true"><path d="M2 4.5h14M2 9h14M2 13.5h14" stroke="currentColor" stroke-width="1.75" stroke-linecap="round" /></svg>
        Menu
      </button>
    </div>
  </div>
  <div id="menu" popover bind:this={menu}>
    <nav aria-label="Menu">
      {#each [...links, ...more] as link (link.to)}
        <a href={link.to} aria-current={place.next === link.to ? 'page' : undefined}>{link.text}</a>
      {/each}
    </nav>
  </div>
</header>

<style>
  header { background: var(--card); border-bottom: 1px solid var(--hairline) }
  .inside { max-width: 85rem; margin: 0 auto; padding: 0 1.5rem; min-height: 3.5rem; display: flex; align-items: center; gap: 1.5rem }
  .brand { display: flex; align-items: center; gap: 0.5rem; color: var(--text); font-weight: 600; font-size: var(--size-17); text-decoration: none; letter-spacing: -0.01em }
  nav.wide { display: flex; gap: 0.25rem; align-self: stretch }
  nav.wide[hidden] { display: none }
  nav.wide a { display: flex; align-items: center; padding: 0 0.65rem; color: var(--text-2); text-decoration: none; border-block: 2px solid transparent; white-space: nowrap }
  nav.wide a:hover { color: var(--text) }
  nav.wide a[aria-current] { color: var(--text); border-bottom-color: var(--link) }
  nav.wide a:focus-visible { outline-offset: -4px }
  .end { margin-left: auto; display: flex; align-items: center; gap: 0.75rem; align-self: stretch }
  .menu-button { display: none; color: var(--text) }
  #menu { inset: 3.5rem 0.5rem auto auto; padding: 0.5rem; min-width: 13rem }
  #menu nav { display: flex; flex-direction: column }
  #menu a { padding: 0.65rem 0.75rem; color: var(--text); text-decoration: none; border-radius: 6px }
  #menu a[aria-current] { background: var(--selected) }
  @media (max-width: 1119px) {
    nav.wide { display: none }
    .menu-button { display: inline-flex }
  }
  @media (max-width: 639px) { .inside { padding: 0 1rem } }
</style>
