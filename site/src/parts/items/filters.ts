// The filter of a list of items. It is in the address, and an item's page keeps it.
import { carrying } from '../scores/verdict.ts';
import { kCauseWords } from './grades.ts';
import { kNoGroup } from './groups.ts';

export const kFilterWords = { ...kCauseWords, wrong: 'Wrong', misses: 'Any cause', disagreed: 'Disputed', below: 'Too few votes', ties: 'Ties', failed: 'Failed', open: 'Pending' };
export type Filter = keyof typeof kFilterWords;

// The changes to an address that list all items from the first.
export const kNoFilter = { only: null, q: null, cell: null, from: null, ...kNoGroup };

export function filter_of(query: URLSearchParams): Filter | undefined {
  return (Object.keys(kFilterWords) as Filter[]).find((word) => word === query.get('only'));
}

// A link between a list and its items, with the list's verdict, filter, search and page.
export function with_filter(path: string, query: URLSearchParams): string {
  return carrying(path, query, ['by', 'only', 'q', 'cell', 'group', 'part', 'group_by', 'from', 'cursor']);
}
