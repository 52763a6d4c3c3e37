<script lang="ts">
  // A cell an item, in the order of the task, by subject. A click opens one; the arrow keys go from cell to cell.
  import { colours_of, figure, prepare, type Figure, type Colours } from '../../lib/draw.ts';
  import { bits_of, kBelow, look_of, type Look, tally } from '../../lib/marks.ts';
  import { chosen } from '../../lib/theme.svelte.ts';
  import { counted } from '../../lib/format.ts';
  import { go } from '../../lib/router.svelte.ts';
  import type { Schemas } from '../../lib/api.ts';
  let { marks, subjects, task, open, is_judged }: { is_judged: boolean; marks: string; subjects: Schemas['Subject'][]; task: string; open: (number: number) => string } = $props();

  const kLabel = 18, kGap = 10;  // Above a subject's cells, and below them.
  const looks: Record<Look, { figure: Figure; colour: keyof Colours }> = {
    open: { figure: 'dot', colour: 'idle' }, right: { figure: 'tick', colour: 'settled' }, failed: { figure: 'square', colour: 'failed' },
    wrong: { figure: 'cross', colour: 'failed' }, disagreed: { figure: 'diamond', colour: 'disagreed' }, settled: { figure: 'disc', colour: 'running' },
  };

  const kLookWords: Record<Look, string> = { open: 'pending', right: 'right', wrong: 'wrong', settled: 'settled', disagreed: 'disputed', failed: 'failed' };
  const kRing = 3;  // Room around the cells for the ring of the focus.

  let canvas = $state<HTMLCanvasElement>();
  let outer = $state(0);
  const width = $derived(Math.max(0, outer - 2 * kRing));
  let at = $state<number | null>(null);  // The cell the keyboard is on.
  // On a phone a large task's subjects side by side would be ten screens: there it is one block.
  const is_dense = $derived(width < 600 && marks.length > 2000);
  const size = $derived(marks.length <= 120 ? 20 : marks.length <= 400 ? 14 : marks.length <= 2000 ? 10 : is_dense ? 5 : 7);
  const groups = $derived(subjects.length > 1 && !is_dense ? subjects : [{ name: '', first: 0, count: marks.length }]);
  const counts = $derived(tally(marks));

  // Subjects side by side in columns of one width, each with as many rows as it needs.
  const layout = $derived.by(() => {
    const is_one = groups.length === 1;
    const columns = is_one ? 1 : Math.max(1, Math.floor(width / 190));
    const block = width / columns;
    const across = Math.max(1, Math.floor((block - (is_one ? 0 : 12)) / size));
    let top = 0, lowest = 0;
    const placed = groups.map((group, i) => {
      if (i % columns === 0 && i > 0) top = lowest;
      const height = (is_one ? 0 : kLabel) + Math.ceil(group.count / across) * size + (is_one ? 0 : kGap);
      lowest = i % columns === 0 ? top + height : Math.max(lowest, top + height);
      return { group, x: Math.floor((i % columns) * block), y: top, cells_y: top + (is_one ? 0 : kLabel) };
    });
    return { placed, across, height: lowest, block };
  });

  function place_of(number: number): { x: number; y: number } | null {
    const found = layout.placed.find(({ group }) => number >= group.first && number < group.first + group.count);
    if (!found) return null;
    const i = number - found.group.first;
    return { x: found.x + (i % layout.across) * size, y: found.cells_y + Math.floor(i / layout.across) * size };
  }

  // In the cell at (x, y), on whole pixels: a thin line between two of them is a grey smear.
  function draw(context: CanvasRenderingContext2D, colours: Colours, bits: number, x: number, y: number) {
    const look = look_of(bits, is_judged), { figure: shape, colour } = looks[look];
    const inner = size - (size > 12 ? 5 : size > 7 ? 3 : size > 5 ? 2 : 1);
    // A dispute is what one looks for: a little larger than the others.
    const wide = look === 'disagreed' ? Math.min(size, inner + 2) : inner, gap = Math.floor((size - wide) / 2);
    // An item with too few votes is underlined, and its symbol shrinks to make room.
    const is_below = look !== 'failed' && (bits & kBelow) !== 0, inset = is_below ? Math.round(wide / 8) : 0;
    figure(context, shape, x + gap + inset, y + gap, wide - 2 * inset, colours[colour]);
    if (is_below) figure(context, 'underline', x + gap, y + gap, wide, colours.waiting);
  }

  $effect(() => {
    void chosen.changes;
    if (!canvas || width === 0) return;
    const context = prepare(canvas, width, layout.height);
    if (!context) return;
    const colours = colours_of(canvas);
    for (const { group, x, y, cells_y } of layout.placed) {
      if (group.name !== '') {
        context.fillStyle = colours['text-3'];
        context.font = `12px ${getComputedStyle(canvas).fontFamily}`;
        context.textBaseline = 'top';
        context.fillText(fitting(context, group.name.replaceAll('_', ' '), layout.block - 14), x, y + 1);
      }
      for (let i = 0; i < group.count; ++i) {
        draw(context, colours, bits_of(marks, group.first + i), x + (i % layout.across) * size, cells_y + Math.floor(i / layout.across) * size);
      }
    }
    const cursor = at === null ? null : place_of(at);
    if (cursor) {
      context.strokeStyle = colours.link;
      context.lineWidth = 2;
      context.strokeRect(cursor.x + 0.5, cursor.y + 0.5, size - 1, size - 1);
    }
  });

  function fitting(context: CanvasRenderingContext2D, text: string, room: number): string {
    if (context.measureText(text).width <= room) return text;
    let cut = text;
    while (cut.length > 1 && context.measureText(cut + '…').width > room) cut = cut.slice(0, -1);
    return cut + '…';
  }

  function number_at(event: MouseEvent): number | null {
    for (const { group, x, cells_y } of layout.placed) {
      const column = Math.floor((event.offsetX - x) / size), row = Math.floor((event.offsetY - cells_y) / size);
      if (column < 0 || column >= layout.across || row < 0) continue;
      const i = row * layout.across + column;
      if (i < group.count && event.offsetX < x + layout.block) return group.first + i;
    }
    return null;
  }
  function clicked(event: MouseEvent) {
    // Enter on the button is a click without a place.
    const number = event.detail === 0 ? at : number_at(event);
    if (number !== null) go(open(number));
  }
  function moved(event: MouseEvent & { currentTarget: HTMLElement }) {
    const number = number_at(event);
    event.currentTarget.title = number === null ? '' : `Item ${number}: ${kLookWords[look_of(bits_of(marks, number), is_judged)]}`;
  }
  function pressed(event: KeyboardEvent) {
    const steps: Record<string, number> = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: layout.across, ArrowUp: -layout.across };
    if (event.key === 'Home' || event.key === 'End') at = event.key === 'Home' ? 0 : marks.length - 1;
    else if (steps[event.key] !== undefined) at = at === null ? 0 : Math.min(marks.length - 1, Math.max(0, at + steps[event.key]!));
    else return;
    event.preventDefault();
  }
  const says = $derived(at === null ? '' : `Item ${at}: ${kLookWords[look_of(bits_of(marks, at), is_judged)]}. Press Enter to open it.`);
  const label = $derived(`Map of ${counted(marks.length, 'item')} of ${task}: ${is_judged ? `${counts.right} right, ${counts.wrong} wrong` : `${counts.right + counts.wrong} settled`}, ${counts.disagreed} disputed, ${counts.failed > 0 ? `${counts.failed} failed, ` : ''}${counts.open} pending. Use the arrow keys to move between items.`);
</script>

<div class="map" bind:clientWidth={outer}>
  <button aria-label={label} onclick={clicked} onmousemove={moved} onkeydown={pressed} onfocus={() => (at ??= 0)} onblur={() => (at = null)}>
    <canvas bind:this={canvas} aria-hidden="true"></canvas>
  </button>
</div>
<p class="caption says" aria-live="polite">{says}</p>

<style>
  .map { min-width: 0; overflow: hidden; padding: 3px; margin: -3px }
  button { all: unset; display: block; cursor: pointer; font-family: var(--sans) }
  button:focus-visible { outline: 2px solid var(--link); outline-offset: 1px; border-radius: 3px }
  canvas { display: block; font-family: var(--sans) }
  .says { min-height: 1.1rem }
</style>
