<script lang="ts">
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { chosen, type Theme } from '../../lib/theme.svelte.ts';
  import { zone } from '../../lib/time.ts';
  const pool = resource((signal) => GET('/pool', { signal }));
  const themes: [Theme, string][] = [['system', 'System'], ['light', 'Light'], ['dark', 'Dark']];
</script>

<footer>
  <div class="inside">
    <nav aria-label="Footer">
      <a href="/docs">Docs</a>
      <a href="/docs/scores">Understanding scores</a>
      <a href="/docs/api">API</a>
      {#if !session.is_local}<a href="/machines">Machines</a>{/if}
    </nav>
    {#if pool.data?.version}<span>muster {pool.data.version}</span>{/if}
    <span>Time zone: {zone()}</span>
    <span class="theme">
      <label for="theme">Theme</label>
      <select id="theme" class="small" value={chosen.theme} onchange={(event) => chosen.choose(event.currentTarget.value as Theme)}>
        {#each themes as [theme, text] (theme)}<option value={theme}>{text}</option>{/each}
      </select>
    </span>
    <span class="keys">Press <kbd>?</kbd> for keyboard shortcuts.</span>
  </div>
</footer>

<style>
  footer { border-top: 1px solid var(--hairline); font-size: var(--size-13); color: var(--text-2) }
  .inside { max-width: 85rem; margin: 0 auto; padding: 1rem 1.5rem 2rem; display: flex; flex-wrap: wrap; gap: 0.5rem 1.5rem; align-items: center }
  nav { display: flex; flex-wrap: wrap; gap: 0.25rem 1.25rem; margin-right: auto }
  nav a { padding: 0.25rem 0 }
  .theme { display: flex; align-items: center; gap: 0.5rem }
  select { font-size: var(--size-13); min-height: 1.75rem }
  @media (pointer: coarse) { .keys { display: none } }
  @media (max-width: 639px) { .inside { padding: 1rem } nav { width: 100% } .keys { display: none } }
</style>
