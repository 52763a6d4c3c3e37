<script lang="ts">
  // The part of the submission form for chat, thinking and generation. `refused` gives the server's objection to a field.
  import { untrack } from 'svelte';
  import { kGenerationFields, kPromptTexts, kScorers, setting_problems, type Settings } from '../../lib/run_settings.ts';
  import Field from '../controls/Field.svelte';
  let { settings = $bindable(), has_lm_eval, template_warning, refused }: { settings: Settings; has_lm_eval: boolean; template_warning: string; refused: (field: string) => string } = $props();

  const problems = $derived(setting_problems(settings));
  let shows_generation = $state(untrack(() => settings.repeats !== '' || settings.scorer !== '' || settings.think_end !== '' || kGenerationFields.some(([name]) => settings[name] !== '')));
  function on_thinking(value: string): void {
    if (value === 'true') {
      settings.think_end ||= '</think>';
      shows_generation = true;
    } else if (value === 'false') {
      settings.think_end = '';  // A text without the marker would have no answer.
    }
  }
</script>

<div class="stack tight">
  <label class="option"><input type="checkbox" checked={settings.chat !== ''} disabled={!has_lm_eval && settings.chat === ''} onchange={(event) => (settings.chat = event.currentTarget.checked ? '1' : '')} aria-describedby="chat-hint" /> Apply the chat template</label>
  <p id="chat-hint" class="second small-text">{has_lm_eval ? 'Use it for instruct and reasoning models.' : 'No online coordinator has lm-eval. For chat templates and further tasks, use muster run.'}</p>
  <div role="status">{#if settings.chat === '' && template_warning !== ''}<p class="warning small-text"><strong>Warning.</strong> {template_warning}</p>{/if}</div>
  {#if settings.chat !== ''}
    <label class="option"><input type="checkbox" checked={settings.single_turn === ''} onchange={(event) => (settings.single_turn = event.currentTarget.checked ? '' : '1')} /> Give examples as turns of the conversation</label>
    <p class="row">
      <label for="thinking">Thinking</label>
      <select id="thinking" bind:value={settings.thinking} onchange={(event) => { on_thinking(event.currentTarget.value); }}><option value="">The template’s default</option><option value="true">On</option><option value="false">Off</option></select>
    </p>
  {/if}
  {#each kPromptTexts as { name, key, label } (name)}
    {#if has_lm_eval || settings[name] !== ''}
      <label for={name}>{label}</label>
      <textarea id={name} rows="2" dir="auto" bind:value={settings[name]} aria-invalid={refused(key) === '' ? undefined : 'true'}></textarea>
    {/if}
  {/each}
</div>
<details bind:open={shows_generation}>
  <summary class="small-text">Generation settings</summary>
  <p class="second small-text">These apply to tasks that generate text. A temperature above 0 turns sampling on, which repeats need.</p>
  <div class="fields">
    <Field label="Repeats" bind:value={settings.repeats} placeholder="default" inputmode="numeric" problem={problems.repeats ?? refused('repeats')} />
    <Field label="End of thinking" bind:value={settings.think_end} placeholder="none" autocapitalize="none" spellcheck="false" problem={refused('think_end_token')} />
    {#each kGenerationFields as [name, label] (name)}<Field {label} bind:value={settings[name]} placeholder="default" problem={problems[name] ?? ''} />{/each}
  </div>
  <p class="row scorer">
    <label for="scorer">Scorer</label>
    <select id="scorer" bind:value={settings.scorer} aria-describedby="scorer-hint"><option value="">Automatic</option>{#each kScorers as name (name)}<option value={name}>{name}</option>{/each}</select>
    <span id="scorer-hint" class="second small-text grow">Reads the answers for muster_acc. By default, each task’s targets decide. The main metric does not change.</span>
  </p>
</details>

<style>
  summary { cursor: pointer; padding-block: 0.25rem }
  .warning { border-left: 3px solid var(--waiting); padding-left: 0.75rem }
  .scorer { margin-top: 0.75rem }
  textarea { resize: vertical }
  .fields { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 8.5rem), 1fr)); gap: 0.75rem 1rem; margin-top: 0.75rem }
</style>
