<script lang="ts" module>
  // Every state has a shape of its own beside its colour, and its word stands next to it.
  const kShapes = {
    done: 'disc', storing: 'disc', settled: 'disc', agrees: 'vote', running: 'triangle', computing: 'triangle', waiting: 'bars', paused: 'bars',
    disagreed: 'diamond', failed: 'cross', quarantined: 'cross', idle: 'ring', cancelled: 'slash', coordinating: 'hub',
    away: 'dashes', removed: 'slash', open: 'ring',
  } as const;
  export type ShapeOf = keyof typeof kShapes;
</script>

<script lang="ts">
  let { of, size = 12 }: { of: ShapeOf; size?: number } = $props();
  const shape = $derived(kShapes[of]);
</script>

<svg class={shape} width={size} height={size} viewBox="0 0 12 12" aria-hidden="true">
  {#if shape === 'disc' || shape === 'vote'}<circle cx="6" cy="6" r="4.5" />
  {:else if shape === 'triangle'}<path d="M2.5 1.2 11 6 2.5 10.8z" />
  {:else if shape === 'bars'}<path d="M2 1.5h3v9H2zM7 1.5h3v9H7z" />
  {:else if shape === 'diamond'}<path d="M6 .5 11.5 6 6 11.5.5 6z" />
  {:else if shape === 'cross'}<path d="M2 2l8 8M10 2l-8 8" />
  {:else if shape === 'ring'}<circle cx="6" cy="6" r="4.25" />
  {:else if shape === 'dashes'}<circle cx="6" cy="6" r="4.25" stroke-dasharray="2 2.4" />
  {:else if shape === 'slash'}<circle cx="6" cy="6" r="4.5" /><path d="M2.8 9.2 9.2 2.8" />
  {:else}<circle cx="6" cy="6" r="4.5" /><circle class="core" cx="6" cy="6" r="1.75" />{/if}
</svg>

<style>
  svg { display: inline-block; vertical-align: -0.06em }
  .disc { fill: var(--settled) }
  .vote { fill: var(--text-3) }
  .triangle { fill: var(--running) }
  .bars { fill: var(--waiting) }
  .diamond { fill: var(--disagreed) }
  .cross { fill: none; stroke: var(--failed); stroke-width: 2.5; stroke-linecap: round }
  .ring, .dashes, .slash, .hub { fill: none; stroke: var(--idle); stroke-width: 1.5 }
  .hub .core { fill: var(--idle); stroke: none }
</style>
