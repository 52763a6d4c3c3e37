<script lang="ts">
  // A model's name: on a wide screen one line, cut in its middle never, whole on focus and in its title.
  import type { Schemas } from '../../lib/api.ts';
  import { checkpoint_label } from '../../lib/model_options.ts';
  import { model_path } from '../../lib/words.ts';
  let { model, row = false, href, with_commit = false }: { model: Schemas['ModelRef']; row?: boolean; href?: string; with_commit?: boolean } = $props();
</script>

<a class="name" href={href ?? model_path(model, with_commit)} title={checkpoint_label(model)} dir="auto" data-row={row ? '' : undefined}>{#each checkpoint_label(model).split(/(?<=[/:])|(?=@)/) as part, i (i)}{#if i > 0}<wbr />{/if}{part}{/each}</a>

<style>
  .name { display: inline-block; max-width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; vertical-align: bottom; padding-block: 0.1rem }
  .name:focus-visible { white-space: normal; overflow-wrap: anywhere; outline-offset: 0 }
  /* A phone shows the whole name and wraps it after a slash or a hyphen. */
  @media (max-width: 639px) { .name { white-space: normal } }
</style>
