<script lang="ts">
  // Whether the machine lends its GPUs, and which engine it adds.
  import type { JoinChoices } from '../../lib/join.ts';
  import { kMakes, type Engine } from '../../lib/engines/lent_engines.ts';
  interface Props { choices: JoinChoices; engine: Engine; obstacle: (engine: Engine) => string }
  let { choices = $bindable(), engine, obstacle }: Props = $props();

  const kEngines: { name: Engine; text: string; about: string }[] = [
    { name: 'native', text: 'Common models', about: 'Llama, Qwen, Gemma and other families, on the processor. There is nothing more to install.' },
    { name: 'llama', text: 'Also GGUF files', about: 'Adds the llama engine. A 4-bit 8 B model then fits into 8 GB of memory. It can use NVIDIA, AMD and Intel GPUs.' },
    { name: 'transformers', text: 'Also other model families', about: 'Adds the transformers engine, which can use NVIDIA and AMD GPUs.' },
  ];
</script>

<fieldset class="stack tight">
  <legend><h3>GPUs</h3></legend>
  <div class="row">
    <label class="option"><input type="checkbox" bind:checked={choices.gpus} /> Use this machine’s GPUs</label>
    {#if choices.gpus}<select aria-label="Make of the GPUs" bind:value={choices.make}>{#each kMakes as make (make)}<option value={make}>{make}</option>{/each}</select>{/if}
  </div>
  <p class="second small-text">{choices.gpus ? 'A job can fill a GPU and slow down your own programs on it. Pause the machine to get it back.' : 'The worker will not use any GPU.'}</p>
</fieldset>
<fieldset class="stack tight">
  <legend><h3>Models</h3></legend>
  {#each kEngines as { name, text, about } (name)}
    <label class="option">
      <input type="radio" name="engine" value={name} checked={name === engine} disabled={obstacle(name) !== ''} onchange={() => { choices.engine = name; }} />
      <span>{text}<br /><span class="second small-text">{obstacle(name) || about}</span></span>
    </label>
  {/each}
</fieldset>

<style>
  h3 { margin: 0 0 0.25rem }
  .option { display: flex; gap: 0.75rem; align-items: flex-start; color: var(--text); font-size: var(--size-15); padding: 0.35rem 0 }
  .option input { flex: none; margin-top: 0.2rem }
  .option:has(:disabled) { color: var(--text-2) }
</style>
