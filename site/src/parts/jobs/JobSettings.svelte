<script lang="ts">
  // The settings of a run that differ from the defaults. It shows nothing if there are none.
  import type { Schemas } from '../../lib/api.ts';
  import { kPromptTexts } from '../../lib/run_settings.ts';
  let { settings }: { settings: Schemas['RunSettings'] } = $props();

  const id = $props.id();
  const pairs = (values: Record<string, unknown> = {}): string => Object.entries(values).map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(', ');
  const rows = $derived(Object.entries({
    'Chat template': settings.apply_chat_template === true ? 'applied' : settings.apply_chat_template,
    'Template arguments': pairs(settings.chat_template_args),
    'Few-shot examples': settings.apply_chat_template && (settings.fewshot_as_multiturn ? 'as turns of the conversation' : 'in one message'),
    ...Object.fromEntries(kPromptTexts.map(({ key, label }) => [label, settings[key]])),
    'Prompt template': settings.prompt,
    'End of thinking': settings.think_end_token,
    'Generation': pairs(settings.gen_kwargs),
    'Metadata': pairs(settings.metadata),
    'Samples per document': settings.repeats,
    'Scorer': settings.scorer,
    'Few-shot seed': settings.fewshot_seed,
    'Sampling seed': settings.sampling_seed,
    'lm-eval': settings.lm_eval_version,
  }).filter(([, value]) => value !== undefined && value !== ''));
</script>

{#if rows.length > 0}
  <section class="card" aria-labelledby={id}>
    <h2 {id}>Settings</h2>
    <dl class="small-text">{#each rows as [name, value] (name)}<dt class="second">{name}</dt><dd dir="auto">{value}</dd>{/each}</dl>
  </section>
{/if}

<style>
  dl { display: grid; grid-template-columns: fit-content(35%) minmax(0, 1fr); gap: 0.35rem 1.25rem; margin: 0 }
  dd { margin: 0; white-space: pre-wrap }
</style>
