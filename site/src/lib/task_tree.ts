// Tasks and groups as an indented list.
import { kBase } from './access/base.ts';
import type { Schemas } from './api.ts';

export interface TreeRow {
  name: string;
  ancestors: string[];  // The groups that contain it, outermost first.
  children: string[];  // Empty for a task.
}
type Group = Pick<Schemas['TaskGroup'], 'group' | 'children'>;

// Each group is followed by its children. `groups` has parents first. The outermost groups come before the other tasks.
export function task_tree(tasks: string[], groups: Group[]): TreeRow[] {
  const children_of = new Map(groups.map((group) => [group.group, group.children]));
  const rows: TreeRow[] = [], listed = new Set<string>();
  function add(name: string, ancestors: string[]) {
    if (listed.has(name)) return;
    listed.add(name);
    const children = children_of.get(name) ?? [];
    rows.push({ name, ancestors, children });
    for (const child of children) add(child, [...ancestors, name]);
  }
  for (const name of [...children_of.keys(), ...tasks]) add(name, []);
  return rows;
}

export function by_task<Row extends { task: string }>(rows: Row[]): Map<string, Row[]> {
  const grouped = new Map<string, Row[]>();
  for (const row of rows) grouped.set(row.task, [...(grouped.get(row.task) ?? []), row]);
  return grouped;
}

export interface CatalogRow extends TreeRow {
  title: string;
  documents: number;
  shots: number | null;  // Null for a group.
  has_score: boolean;  // False for a group that aggregates nothing.
  results: number;
}

export function catalog_rows(list: Schemas['TaskList']): CatalogRow[] {
  const tasks = new Map(list.items.map((task) => [task.task, task])), groups = new Map((list.groups ?? []).map((group) => [group.group, group]));
  const tree = task_tree([...tasks.keys()], list.groups ?? []);
  return tree.flatMap((row): CatalogRow[] => {
    const task = tasks.get(row.name), group = groups.get(row.name);
    if (task) return [{ ...row, title: task.title, documents: task.documents, shots: task.shots, has_score: true, results: task.results }];
    if (!group) return [];
    const members = tree.filter((other) => other.children.length === 0 && other.ancestors.includes(row.name)).length;
    return [{ ...row, title: `Group of ${members} tasks`, documents: group.documents, shots: null, has_score: group.metrics.length > 0, results: group.results }];
  });
}

// The names that stand for tasks and their settings. Only the form offers them.
export function set_rows({ sets = [] }: Schemas['TaskList']): CatalogRow[] {
  return sets.map(({ name, title }) => ({ name, ancestors: [], children: [], title, documents: 0, shots: null, has_score: false, results: 0 }));
}

// The tasks and groups of lm-eval that are on the leaderboard.
export function other_rows({ others = [] }: Schemas['TaskList']): CatalogRow[] {
  const by_name = new Map(others.map((other) => [other.name, other])), nested = new Set(others.flatMap((other) => other.children));
  const groups = others.filter((other) => other.children.length > 0).sort((a, b) => Number(nested.has(a.name)) - Number(nested.has(b.name)));
  return task_tree([...by_name.keys()], groups.map(({ name, children }) => ({ group: name, children }))).flatMap((row): CatalogRow[] => {
    const other = by_name.get(row.name);
    return other ? [{ ...row, title: 'From lm-eval', documents: other.documents, shots: null, has_score: true, results: other.results }] : [];
  });
}

// The names of the rows that a group's score includes.
export function aggregated_names(rows: CatalogRow[]): Set<string> {
  const scored = new Set(rows.filter((row) => row.has_score).map((row) => row.name));
  return new Set(rows.filter((row) => row.ancestors.some((group) => scored.has(group))).map((row) => row.name));
}

// "mmlu, hellaswag" or "a, b, c and 9 more", of a job's tasks as its submitter named them.
export function task_names(job: Pick<Schemas['JobRef'], 'tasks' | 'selection' | 'uploaded'> & { reported?: boolean }, most = 3): string {
  const names = job.selection ?? job.tasks, more = names.length - most;
  return names.slice(0, most).join(', ') + (more > 0 ? ` and ${more} more` : '') + (job.reported ? ' (reported)' : job.uploaded && kBase === '' ? ' (uploaded)' : '');
}
