// Paths are matched here and nowhere else; the server knows the same patterns and answers
// 404 to any other path, with this page all the same.
import type { Component } from 'svelte';
import { kBase } from './lib/access/base.ts';

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- Each page has its own properties.
type Load = () => Promise<{ default: Component<any> }>;
interface Route { pattern: RegExp; names: string[]; load: Load }

// '/jobs/:job' has anything there, '/operator/:tab(mail|audit)' one of these words.
function route(path: string, load: Load): Route {
  const names: string[] = [];
  const source = path.replace(/:([a-z]+)(\([^)]+\))?/g, (_, name: string, words = '([^/]+)') => {
    names.push(name);
    return words;
  });
  return { pattern: new RegExp(`^${source}/?$`), names, load };
}

// Earlier ones go first.
const kRoutes: Route[] = [
  route('/', () => import('./pages/Start.svelte')),
  route('/leaderboard', () => import('./pages/Leaderboard.svelte')),
  route('/leaderboard/own', () => import('./pages/LabBoard.svelte')),
  route('/leaderboard/own/:board', () => import('./pages/LabBoard.svelte')),
  route('/models/:organisation/:name', () => import('./pages/Model.svelte')),
  route('/compare', () => import('./pages/Compare.svelte')),
  route('/experiments', () => import('./pages/Experiments.svelte')),
  route('/experiments/:id', () => import('./pages/Experiment.svelte')),
  route('/checkpoints', () => import('./pages/Experiments.svelte')),
  route('/jobs', () => import('./pages/Jobs.svelte')),
  route('/jobs/:job', () => import('./pages/Job.svelte')),
  route('/jobs/:job/:run', () => import('./pages/Job.svelte')),
  route('/jobs/:job/:run/items/:task/:number', () => import('./pages/Item.svelte')),
  route('/submit', () => import('./pages/Submit.svelte')),
  route('/join', () => import('./pages/Join.svelte')),
  route('/machines', () => import('./pages/Machines.svelte')),
  route('/machines/mine', () => import('./pages/MyMachines.svelte')),
  route('/machines/:machine', () => import('./pages/Machine.svelte')),
  route('/account', () => import('./pages/Account.svelte')),
  route('/account/:tab(profile|sign-in|tokens|notifications|sessions|delete)', () => import('./pages/Account.svelte')),
  route('/sign-in', () => import('./pages/SignIn.svelte')),
  route('/register', () => import('./pages/Register.svelte')),
  route('/verify', () => import('./pages/MailLink.svelte')),
  route('/unsubscribe', () => import('./pages/MailLink.svelte')),
  route('/forgot', () => import('./pages/Forgot.svelte')),
  route('/reset', () => import('./pages/Reset.svelte')),
  route('/operator', () => import('./pages/Operator.svelte')),
  route('/operator/:tab(machines|jobs|users|tokens|mail|audit|health)', () => import('./pages/Operator.svelte')),
  route('/docs', () => import('./pages/Docs.svelte')),
  route('/docs/scores', () => import('./pages/DocsScores.svelte')),
  route('/docs/lending', () => import('./pages/DocsLending.svelte')),
  route('/docs/api', () => import('./pages/DocsApi.svelte')),
  route('/docs/problems', () => import('./pages/DocsProblems.svelte')),
  route('/docs/problems/:slug', () => import('./pages/DocsProblems.svelte')),
];
const kNotFound: Load = () => import('./pages/NotFound.svelte');

export interface Found { load: Load; params: Record<string, string> }

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;  // Somebody typed a lone '%'.
  }
}

// The pages that `muster view` has. Its first page and its list of runs are that of the experiments.
const kLocalPages = /^\/(experiments|checkpoints|jobs|compare|leaderboard|models|docs)(\/|$)/;

export function match(path: string, is_local = kBase !== ''): Found {
  if (is_local && /^\/(jobs\/?)?$/.test(path)) return match('/experiments', true);
  if (is_local && !kLocalPages.test(path)) return { load: kNotFound, params: {} };
  for (const { pattern, names, load } of kRoutes) {
    const found = pattern.exec(path);
    if (found) return { load, params: Object.fromEntries(names.map((name, i) => [name, decoded(found[i + 1]!)])) };
  }
  return { load: kNotFound, params: {} };
}
