<script lang="ts">
  // Chooses what decides whether an answer is correct. Without `gradings`, it offers the leading verdict.
  import type { Schemas } from '../../lib/api.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import { kOverlapMetric } from '../../lib/words.ts';
  import { kByLmEval } from './verdict.ts';
  interface Props { gradings?: Schemas['Grading'][] | undefined; has_lm_eval?: boolean; has_overlap?: boolean; changes?: Record<string, string | null> }
  let { gradings = [], has_lm_eval = true, has_overlap = false, changes = {} }: Props = $props();

  const id = $props.id();
  const value_of = (grading: Schemas['Grading'] | undefined) => (grading === undefined || grading.leads ? '' : grading.verdict);
  function label_of(grading: Schemas['Grading']): string {
    if (has_overlap && grading.kind === 'rules' && grading.shown) return kOverlapMetric;
    const has_namesake = gradings.some((other) => other !== grading && other.scorer === grading.scorer);
    return (grading.kind === 'rules' ? `muster_acc, ${grading.scorer}` : grading.scorer) + (has_namesake && grading.version ? ` (${grading.version.slice(0, 8)})` : '');
  }
  const chosen = $derived(place.query.get('by') === kByLmEval ? kByLmEval : value_of(gradings.find((one) => one.shown)));
  const choices = $derived([
    ...(gradings.some((one) => one.leads) ? [] : [{ value: '', text: 'the run’s scorer' }]),
    ...gradings.map((one) => ({ value: value_of(one), text: label_of(one) })),
    ...(has_lm_eval || chosen === kByLmEval ? [{ value: kByLmEval, text: 'lm-eval’s metric' }] : []),
  ]);
</script>

{#if choices.length > 1}
  <span class="choice no-print">
    <label for={id}>Verdict by</label>
    <select {id} value={chosen} onchange={(event) => go(with_query({ ...changes, cell: null, by: event.currentTarget.value }))}>
      {#each choices as choice (choice.value)}<option value={choice.value}>{choice.text}</option>{/each}
    </select>
  </span>
{/if}

<style>
  .choice { display: inline-flex; align-items: center; gap: 0.5rem; max-width: min(100%, 26rem); white-space: nowrap }
  select { min-width: 0; font-size: var(--size-13); text-overflow: ellipsis }
</style>
