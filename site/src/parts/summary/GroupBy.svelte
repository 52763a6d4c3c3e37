<script lang="ts">
  // Chooses the column by whose values a summary is grouped. One that only the address names is listed too, so that it can be left.
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  let { columns = [] }: { columns?: string[] | undefined } = $props();

  const id = $props.id();
  const chosen = $derived(place.query.get('group_by') ?? '');
  const names = $derived([...new Set([...columns, chosen])].filter((name) => name !== ''));
</script>

{#if names.length > 0}
  <p class="row no-print">
    <label for={id}>Group by</label>
    <select {id} value={chosen} onchange={(event) => go(with_query({ group_by: event.currentTarget.value }, true), { replace: true })}>
      <option value="">No column</option>
      {#each names as name (name)}<option value={name} dir="auto">{name}</option>{/each}
    </select>
  </p>
{/if}

<style>
  select { max-width: min(100%, 14rem); text-overflow: ellipsis }
</style>
