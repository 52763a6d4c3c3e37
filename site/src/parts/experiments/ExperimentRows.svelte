<script lang="ts">
  // Experiments with their models and first scores. `ticked` is the key of the model that will be a comparison's baseline.
  import { count } from '../../lib/format.ts';
  import { run_path } from '../../lib/words.ts';
  import Shape from '../display/Shape.svelte';
  import Underscored from '../display/Underscored.svelte';
  import When from '../display/When.svelte';
  import { is_in_progress, shape_of, state_words } from './experiment_words.ts';
  import type { Entry, ListedModel } from './list_entries.ts';
  let { entries, ticked, ontick }: { entries: Entry[]; ticked: string | undefined; ontick: (key: string, model: ListedModel) => void } = $props();

  const kMaxModels = 4, kMaxResults = 3;
  let expanded = $state.raw<string[]>([]);
  // Of many models, these are the baseline, the last ones and those in progress.
  const shown = ({ path, models }: Entry) => [...models.entries()].filter(([i, { open }]) => expanded.includes(path) || i === 0 || i > models.length - kMaxModels || open.some((run) => shape_of(run) === 'running'));
</script>

<ul class="plain-list">
  {#each entries as entry (entry.path)}
    {@const models = shown(entry)}
    <li>
      <p class="title"><a class="strong" href={entry.path} dir="auto" data-row>{entry.title}</a> <span class="caption"><When ms={entry.started_at_ms} /></span></p>
      <div class="small-text">
        {#each models as [index, model] (index)}
          {@const key = `${entry.path} ${index}`}
          {@const open = model.open.find(is_in_progress) ?? model.open[0]}
          <div class="model">
            <label><input class="no-print" type="checkbox" aria-label="Compare {model.label} of {entry.title}" disabled={model.results.length === 0} checked={ticked === key} onchange={() => ontick(key, model)} /><bdi>{model.label}</bdi></label>
            <p class="results">
              {#each model.results.slice(0, kMaxResults) as { task, text, job, run }, i (i)}
                <a href="{run_path(job, run)}?task={encodeURIComponent(task)}"><bdi><Underscored text={task} /></bdi> <strong class="no-wrap">{text}</strong></a>
              {/each}
              {#if model.results.length > kMaxResults}<span class="second">and {count(model.results.length - kMaxResults)} more</span>{/if}
              {#if open}<span><Shape of={shape_of(open)} /> {state_words(open)}</span>{/if}
            </p>
          </div>
        {/each}
        {#if models.length < entry.models.length}<button class="small" onclick={() => (expanded = [...expanded, entry.path])}>Show all {count(entry.models.length)}<span class="visually-hidden">&nbsp;of {entry.title}</span></button>{/if}
      </div>
    </li>
  {/each}
</ul>

<style>
  li { display: grid; grid-template-columns: 12rem minmax(0, 1fr); gap: 0.15rem 1rem; padding-block: 0.5rem; border-top: 1px solid var(--hairline) }
  li:last-child { padding-bottom: 0 }
  .title { display: flex; flex-wrap: wrap; align-content: start; align-items: baseline; gap: 0 0.5rem }
  .model { display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 3fr); gap: 0 1rem; align-items: start; line-height: 1.625rem }
  label { display: flex; gap: 0.5rem; color: var(--text) }
  .model input { margin-top: 0.25rem }
  .results { display: flex; flex-wrap: wrap; gap: 0 1.25rem }
  a { min-width: 1.5rem; min-height: 1.5rem }
  .results a:not(:hover) { text-decoration: none }
  @media (max-width: 899px) { li { grid-template-columns: minmax(0, 1fr) } }
  @media (max-width: 639px) { .model { grid-template-columns: minmax(0, 1fr) } .results { padding-left: 1.6rem } }
</style>
