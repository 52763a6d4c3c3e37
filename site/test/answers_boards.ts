// The stand-in's boards of the lab's own questions: an ordinary one, one with odd rows, and a part of the first.
import * as fx from './fixtures.ts';
import { type Reply, not_found, ok } from './answers.ts';

type Board = fx.Schemas['BoardSummary'];

function board(seed: number, task: string, n: number, models: number[]): Board {
  const is_odd = seed === 72;
  const runs = models.map((model, i): fx.Schemas['BoardRun'] => {
    const value = Math.round(n * (0.8 - 0.12 * i)) / n, { low, high } = fx.interval(value, n), is_reported = is_odd && i === models.length - 1;
    const of = models.length - Number(is_odd);
    return {
      job: fx.hex(seed + 100 * i, 16), run: 1, model: fx.model(model), private: i === 1, ended_at_ms: fx.kNow - 60_000 * seed, value, interval: { low, high }, votes: i === 2 ? 1 : 2,
      settings: is_odd ? [`${String(i)}-shot`, `prompt "#${fx.hex(i, 8)}"`] : [],
      rank: is_reported ? null : { best: Math.max(1, i), worst: Math.min(of, i + 2), of },
      ...(is_reported && { not_ranked: 'The submitter reported this score.' }), ...(i === 1 && { name: is_odd ? fx.kHostile.markup : 'tone/v2' }),
    };
  });
  return { id: fx.hex(seed, 16), task, n, documents: 200, is_subset: false, metric: 'acc', higher_is_better: true, settings: ['0-shot'], run_count: is_odd ? 61 : runs.length, latest_ms: fx.kNow - 60_000 * seed, runs };
}

const boards_in = (scenario: fx.Scenario): Board[] =>
  scenario.jobs === 'none' ? [] : [board(71, 'own_questions', 200, [3, 2, 1, 0]), board(72, 'support_tickets_of_the_second_quarter_with_a_long_name', 200, [12, 13, 14, 4, 0]), board(73, 'own_questions', 20, [0])];

export function board_list(query: URLSearchParams, scenario: fx.Scenario): Reply {
  const all = boards_in(scenario), limit = Number(query.get('limit') ?? 50);
  return ok({ items: all.slice(0, limit).map((one) => ({ ...one, runs: one.runs.slice(0, 3) })), is_complete: all.length <= limit });
}

export function board_detail(id: string | undefined, scenario: fx.Scenario): Reply {
  const found = boards_in(scenario).find((one) => one.id === id);
  if (!found) return not_found('None of the latest runs that you may see has the questions of this board.');
  const is_odd = found.run_count > found.runs.length;
  const rows = found.runs.map(({ value, interval }, index): fx.Schemas['RankedRow'] => {
    const difference = index === 0 ? null : -0.12 * index;
    return {
      index, value, interval, n: found.n, bytes: null, is_baseline: index === 0, difference, changed: null,
      variant: is_odd ? `prompt="#${fx.hex(index, 8)}", num_fewshot=${String(index)}` : '',
      difference_interval: difference === null ? null : { low: difference - 0.08, high: difference + 0.08 }, flipped: difference === null ? null : 0.1 - difference,
    };
  });
  const columns: fx.Schemas['RankedColumn'][] = [
    { key: 'score', title: 'Score', help: '', role: 'level', format: 'score', cells: rows.map(({ value, interval }) => ({ value, interval, is_lower_bound: false })) },
    { key: 'difference', title: 'Difference', help: 'Differences are paired question by question.', role: 'distance', format: 'signed', cells: rows.map((row) => ({ value: row.difference, interval: row.difference_interval, is_lower_bound: false })) },
  ];
  const ranked = { task: found.task, metric: 'acc', higher_is_better: true, rows, notes: [], measure: 'acc', extent: `${String(found.n)} items`, columns: columns.slice(0, rows.length) };
  return ok({ board: found, tasks: [ranked], has_muster_acc: is_odd, warnings: [], run_notes: is_odd ? ['All runs: 12 of 200 texts were cut at the token limit'] : [] });
}
