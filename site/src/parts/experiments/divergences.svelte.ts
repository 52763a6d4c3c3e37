// The KL divergences in a grid. A run has none of its own, so each is read from a ranking against the cell's baseline.
import { SvelteMap } from 'svelte/reactivity';
import { answer, GET, type Schemas } from '../../lib/api.ts';
import { run_word } from '../../lib/words.ts';
import type { Cell } from './score_grid.ts';

export const kMaxRankedRuns = 16;

// Without a divergence, `notes` say why.
export interface Measured { divergence: Schemas['RankedRow']['divergence']; notes: string[] }
export interface Wanted { task: string; cell: Cell }

const word_of = ({ job, run }: { job: string; run: number }) => run_word(job, run);
const pairing = ({ task, cell }: Wanted) => `${cell.baseline && word_of(cell.baseline)} ${task}`;
const key_of = (one: Wanted) => `${word_of(one.cell)} ${pairing(one)}`;

export const is_baseline = (cell: Cell) => cell.baseline !== undefined && word_of(cell.baseline) === word_of(cell);

export class Divergences {
  #measured = new SvelteMap<string, Measured | null>();  // Null while it is being read.

  of(one: Wanted): Measured | null {
    return this.#measured.get(key_of(one)) ?? null;
  }

  // Reads those that have not been asked for, one request at a time.
  async load(all: Wanted[]): Promise<void> {
    let open = all.filter((one) => one.cell.baseline && !is_baseline(one.cell) && !this.#measured.has(key_of(one)));
    for (const one of open) this.#measured.set(key_of(one), null);
    while (open.length > 0) {
      const batch = open.filter((one) => pairing(one) === pairing(open[0]!)).slice(0, kMaxRankedRuns - 1);
      open = open.filter((one) => !batch.includes(one));
      await this.#rank(batch);
    }
  }

  async #rank(batch: Wanted[]): Promise<void> {
    const { task, cell } = batch[0]!, baseline = word_of(cell.baseline!);
    const runs = [baseline, ...batch.map((one) => word_of(one.cell))].join(',');
    const got = await answer(GET('/ranking', { params: { query: { runs, task, baseline, verdict: 'leading' } } }));
    for (const one of batch) {
      const divergence = got?.data?.tasks[0]?.rows.find(({ index }) => word_of(got.data.runs[index]!) === word_of(one.cell))?.divergence;
      const notes = divergence ? [] : (got?.data?.warnings ?? [got?.problem?.detail ?? 'The divergence could not be read.']);
      this.#measured.set(key_of(one), { divergence, notes });
    }
  }
}
