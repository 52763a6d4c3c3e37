// Reads the list of experiments. Only an experiment's own reply names its runs, so each is read, and kept once its runs have ended.
import { GET, type Schemas } from '../../lib/api.ts';
import { is_in_progress } from './experiment_words.ts';
import { type Entry, list_entries } from './list_entries.ts';

const kEntriesPerPage = 20, kRunsPerRequest = 200, kMaxRunRequestsPerPage = 5;

// `is_local`: every run is the user's.
interface Wanted { q: string | undefined; pages: number; is_local: boolean }
interface Reply { data?: { entries: Entry[]; has_more: boolean }; error?: unknown; response: Response }

export class ListReader {
  #ended = new Map<string, Schemas['ExperimentDetail']>();

  // The first request that fails gives the reply.
  async read({ q, pages, is_local }: Wanted, signal: AbortSignal): Promise<Reply> {
    const size = pages * kEntriesPerPage, experiments: Schemas['ExperimentDetail'][] = [], jobs: Schemas['Job'][] = [];
    let next: string | undefined;
    do {
      const { data, ...reply } = await GET('/experiments', { params: { query: { q, cursor: next, limit: kEntriesPerPage } }, signal });
      if (!data) return reply;
      for (const listed of data.items) {
        const key = JSON.stringify(listed), known = this.#ended.get(key);
        const got = known ? { data: known, ...reply } : await GET('/experiments/{id}', { params: { path: { id: listed.id }, query: { verdict: 'leading' } }, signal });
        if (!got.data) {
          if (got.response.status === 404) continue;  // It was removed meanwhile.
          return { error: got.error, response: got.response };
        }
        experiments.push(got.data);
        if (got.data.rows.every(({ runs }) => runs.every((run) => run.state !== 'unsubmitted' && !is_in_progress(run)))) this.#ended.set(key, got.data);
      }
      next = data.next ?? undefined;
    } while (next !== undefined && experiments.length < size);

    for (let requests = 1, cursor: string | undefined; ; ++requests) {
      const { data, ...reply } = await GET('/jobs', { params: { query: { q, cursor, limit: kRunsPerRequest, verdict: 'leading', ...(!is_local && { mine: true }) } }, signal });
      if (!data) return reply;
      jobs.push(...data.items);
      cursor = data.next ?? undefined;
      const entries = list_entries(experiments, jobs);
      const is_full = (entries[size - 1]?.started_at_ms ?? -1) >= (jobs.at(-1)?.accepted_at_ms ?? 0);
      if (cursor === undefined || is_full || requests === pages * kMaxRunRequestsPerPage) {
        return { ...reply, data: { entries: entries.slice(0, size), has_more: entries.length > size || (next ?? cursor) !== undefined } };
      }
    }
  }
}
