<script lang="ts">
  // Selects the tasks and groups of a job. A selected group includes its tasks.
  import { untrack } from 'svelte';
  import { GET, type Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { type CatalogRow, catalog_rows, set_rows } from '../../lib/task_tree.ts';
  import Field from '../controls/Field.svelte';
  import TaskList from './TaskList.svelte';
  import { lm_eval_row, lm_eval_rows, right_spelling } from './task_search.ts';
  let { list, chosen = $bindable(), is_wrong }: { list: Schemas['TaskList']; chosen: string[]; is_wrong: boolean } = $props();

  const rows = $derived([...set_rows(list), ...catalog_rows(list)]);
  let search = $state(''), asked = $state('');
  $effect(() => {
    const words = search.trim(), timer = setTimeout(() => (asked = words), 200);
    return () => clearTimeout(timer);
  });
  const found = resource((signal) => GET('/tasks/lm-eval', { params: { query: { q: asked } }, signal }), { when: () => asked !== '', identity: () => asked });
  const is_searching = $derived(asked !== search.trim() || (asked !== '' && found.data === null && found.problem === null));
  const unlisted = $derived(asked === '' || !found.data ? 0 : found.data.matching - found.data.items.length);
  let picked = $state.raw<CatalogRow[]>([]);  // Found rows stay listed once they are chosen.
  const searched = $derived([...lm_eval_rows(list), ...(found.data?.items.map(lm_eval_row) ?? []), ...picked].filter((row, i, every) => every.findIndex(({ name }) => name === row.name) === i));
  const lacks_lm_eval = (row: CatalogRow) => !list.has_lm_eval && (searched.includes(row) || (list.sets ?? []).some((set) => set.name === row.name && set.needs_lm_eval));
  const all = $derived([...rows, ...searched]);
  const is_included = (row: CatalogRow) => row.ancestors.some((group) => chosen.includes(group));
  const names_in = (text: string) => text.split(/[\s,]+/).filter((name) => name !== '');
  let typed = $state(untrack(() => chosen.filter((name) => !all.some((row) => row.name === name)).join(', ')));
  // Typing "gsm8k_cot" passes through "gsm8k", which must neither select nor deselect that task for good.
  let added = untrack(() => names_in(typed));
  function on_typed(text: string) {
    const kept = chosen.filter((name) => !added.includes(name));
    added = [...new Set(names_in(text))].filter((name) => !kept.includes(name));
    typed = text;
    chosen = [...kept, ...added];
  }
  const misspelled = $derived(chosen.flatMap((name) => {
    const right = right_spelling(name, all.map((row) => row.name));
    return right === undefined ? [] : [{ name, right }];
  }));
  function respell(name: string, right: string) {
    on_typed(names_in(typed).filter((other) => other !== name).join(', '));
    chosen = [...chosen.filter((other) => other !== name && other !== right), right];
  }
  function toggle(name: string, is_wanted: boolean) {
    const parts = all.filter((row) => row.ancestors.includes(name)).map((row) => row.name);
    const others = chosen.filter((other) => other !== name && !parts.includes(other));
    if (is_wanted) picked = [...picked, ...searched.filter((row) => row.name === name)];
    chosen = is_wanted ? [...others, name] : others;
  }
</script>

<div class="picker">
  <TaskList {rows} {searched} {chosen} bind:search {is_searching} advice={found.problem ? 'lm-eval’s tasks could not be searched.' : 'Try a shorter word.'}>
    {#snippet entry(row)}
      <label>
        <input type="checkbox" checked={chosen.includes(row.name) || is_included(row)} disabled={is_included(row) || lacks_lm_eval(row)} onchange={(event) => toggle(row.name, event.currentTarget.checked)} aria-invalid={is_wrong ? 'true' : undefined} />
        <span><strong>{row.name}</strong> <span class="second small-text">{row.title}{lacks_lm_eval(row) ? '; needs a coordinator that has lm-eval' : ''}{#if row.documents > 0}&nbsp;· <span class="no-wrap">{counted(row.documents, 'item')}{row.shots ? `, ${row.shots}-shot` : ''}</span>{/if}</span></span>
      </label>
    {/snippet}
  </TaskList>
  {#if unlisted > 0}<p class="second small-text" role="status">lm-eval has {counted(unlisted, 'more match', 'more matches')}. Enter a longer word to see them.</p>{/if}
  {#if list.has_lm_eval}<div class="typed"><Field label="Other lm-eval tasks" bind:value={() => typed, on_typed} placeholder="ifeval, mmlu_pro, aime25" hint="Separate names with commas. They are checked when you submit the job." autocomplete="off" autocapitalize="none" spellcheck="false" /></div>{/if}
  {#each misspelled as { name, right } (name)}<p class="row small-text typed"><span role="status"><bdi>{name}</bdi> is spelled {right}.</span><button type="button" class="small" onclick={() => respell(name, right)}>Use {right}</button></p>{/each}
  {#if chosen.length > 0}<p class="row small-text"><span>Selected: {chosen.join(', ')}</span><button type="button" class="small" onclick={() => (on_typed(''), (chosen = []))}>Clear selection</button></p>{/if}
</div>

<style>
  .typed { margin-block: 0.5rem }
  .picker { margin-top: 0.35rem }
  label { display: flex; gap: 0.6rem; align-items: flex-start; min-width: 0; padding-block: 0.25rem; color: var(--text); font-size: var(--size-15) }
  input { margin-top: 0.15rem }
</style>
