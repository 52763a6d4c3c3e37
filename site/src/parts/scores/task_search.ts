// Finds tasks by a name that may be misspelled.
import type { Schemas } from '../../lib/api.ts';
import { type CatalogRow, other_rows } from '../../lib/task_tree.ts';

// The server searches all of lm-eval's names. These are also known when the name is misspelled.
const kCommonLmEvalTasks = [
  'aime24', 'aime25', 'arc_challenge_chat', 'bbh', 'gpqa_diamond_cot_zeroshot', 'gpqa_diamond_zeroshot', 'gsm8k_cot', 'hendrycks_math500', 'ifeval',
  'minerva_math500', 'mmlu_pro', 'triviaqa',
];

// The known tasks that only lm-eval runs. `documents` is 0 if the pool has not run one.
export function lm_eval_rows(list: Schemas['TaskList']): CatalogRow[] {
  if (!list.has_lm_eval) return [];
  const ran = other_rows(list);
  const known = new Set([...ran.map((row) => row.name), ...list.items.map((task) => task.task), ...(list.groups ?? []).map((group) => group.group)]);
  const common = kCommonLmEvalTasks.filter((name) => !known.has(name));
  return [...ran, ...common.map((name) => lm_eval_row({ name, kind: 'task' }))];
}

export function lm_eval_row({ name, kind }: Schemas['LmEvalNames']['items'][number]): CatalogRow {
  return { name, ancestors: [], children: [], title: kind === 'task' ? 'From lm-eval' : `A ${kind} of lm-eval`, documents: 0, shots: null, has_score: true, results: 0 };
}

// "MMLU-Pro" and "mmlu_pro" have the same key.
const key_of = (text: string): string => text.toLowerCase().replace(/[\s_*-]/g, '');

export function matches(row: Pick<CatalogRow, 'name' | 'title'>, search: string): boolean {
  return key_of(row.name).includes(key_of(search)) || row.title.toLowerCase().includes(search.trim().toLowerCase());
}

// The name that differs from `typed` only in case and separators, unless `typed` is itself a name.
export function right_spelling(typed: string, names: string[]): string | undefined {
  return names.includes(typed) ? undefined : names.find((name) => key_of(name) === key_of(typed));
}

function edit_distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 0; i < a.length; ++i) {
    const next = [i + 1];
    for (let j = 0; j < b.length; ++j) next.push(Math.min((row[j] ?? 0) + (a[i] === b[j] ? 0 : 1), (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    row = next;
  }
  return row[b.length] ?? 0;
}

// The nearest name within two edits, or one edit for up to four characters.
export function nearest_name(typed: string, names: string[]): string | undefined {
  const key = key_of(typed);
  let nearest: string | undefined, least = key.length <= 4 ? 2 : 3;
  for (const name of names) {
    const distance = Math.abs(key_of(name).length - key.length) < least ? edit_distance(key, key_of(name)) : least;
    if (distance < least) [nearest, least] = [name, distance];
  }
  return nearest;
}
