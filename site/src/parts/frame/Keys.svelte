<script lang="ts">
  // The keyboard: / search, j k rows, Enter opens, [ ] the item before and after, g and a letter goes somewhere, ? this list.
  import { go } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  let dialog = $state<HTMLDialogElement>();
  let after_g = false;

  const places: Record<string, string> = { p: '/', l: '/leaderboard', j: '/jobs', c: '/compare' };
  const list: [string[], string][] = [
    [['/'], 'Search this page'], [['j', 'k'], 'Next or previous row or answer'], [['Enter'], 'Open the selected row'],
    [['[', ']'], 'Previous or next item in the filter'], [['u'], 'Back to the list of items'], [['g', 'p'], session.is_local ? 'Go to the first page' : 'Go to Pool'], [['g', 'l'], 'Go to Leaderboard'], [['g', 'j'], session.is_local ? 'Go to the list of experiments' : 'Go to Jobs'],
    [['g', 'c'], 'Go to Compare'], [['?'], 'Show this list'],
  ];

  function is_writing(target: EventTarget | null): boolean {
    return target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));
  }

  const follow = (relation: string) => document.querySelector<HTMLElement>(`main a[rel=${relation}]`)?.click();

  // Rows mark themselves: the link in one that opens it has data-row.
  function move(by: 1 | -1) {
    const rows = [...document.querySelectorAll<HTMLElement>('main [data-row]')].filter((row) => row.offsetParent !== null);
    if (rows.length === 0) return follow(by > 0 ? 'next' : 'prev');
    const at = rows.indexOf(document.activeElement as HTMLElement);
    rows[at < 0 ? (by > 0 ? 0 : rows.length - 1) : at + by]?.focus();
  }

  function pressed(event: KeyboardEvent) {
    if (event.ctrlKey || event.metaKey || event.altKey || is_writing(event.target) || document.querySelector('dialog[open]')) return;
    const key = event.key;
    if (after_g) {
      after_g = false;
      if (places[key]) {
        event.preventDefault();
        go(places[key]);
      }
      return;
    }
    if (key === 'g') {
      after_g = true;
      setTimeout(() => (after_g = false), 1500);
    } else if (key === 'j' || key === 'k') move(key === 'j' ? 1 : -1);
    else if (key === '?') dialog?.showModal();
    else if (key === '/') {
      const search = document.querySelector<HTMLElement>('main input[type=search]');
      if (search) {
        event.preventDefault();
        search.focus();
      }
    } else if (key === '[' || key === ']') follow(key === '[' ? 'prev' : 'next');
    else if (key === 'u') follow('up');
  }
</script>

<svelte:window onkeydown={pressed} />
<dialog bind:this={dialog} aria-labelledby="keys-title">
  <h2 id="keys-title">Keyboard shortcuts</h2>
  <dl>
    {#each list as [keys, what] (what)}
      <dt>{#each keys as key (key)}<kbd>{key}</kbd>{' '}{/each}</dt>
      <dd>{what}</dd>
    {/each}
  </dl>
  <form method="dialog"><button>Close</button></form>
</dialog>

<style>
  dl { display: grid; grid-template-columns: max-content 1fr; gap: 0.4rem 1rem; margin: 1rem 0 }
  dd { margin: 0 }
</style>
