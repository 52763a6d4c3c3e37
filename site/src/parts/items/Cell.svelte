<script lang="ts">
  // A cell of the item map, for its legend.
  import type { Look } from '../../lib/marks.ts';
  let { look, size = 12 }: { look: Look | 'below'; size?: number } = $props();
</script>

<svg class={look} width={size} height={size} viewBox="0 0 12 12" aria-hidden="true">
  {#if look === 'right'}<path d="M1.2 6.6 4.6 10 10.8 2.2" />
  {:else if look === 'wrong'}<path d="M2 2l8 8M10 2l-8 8" />
  {:else if look === 'disagreed'}<path d="M6 .5 11.5 6 6 11.5.5 6z" />
  {:else if look === 'settled'}<circle cx="6" cy="6" r="4" />
  {:else if look === 'failed'}<rect x="1" y="1" width="10" height="10" />
  {:else if look === 'open'}<circle cx="6" cy="6" r="1.5" />
  {:else}<rect x="1" y="9" width="10" height="2" />{/if}
</svg>

<style>
  .right, .wrong { fill: none; stroke-width: 2.25; stroke-linecap: round; stroke-linejoin: round }
  .right { stroke: var(--settled) }
  .wrong { stroke: var(--failed) }
  .disagreed { fill: var(--disagreed) }
  .settled { fill: var(--running) }
  .failed { fill: var(--failed) }
  .open { fill: var(--idle) }
  .below { fill: var(--waiting) }
</style>
