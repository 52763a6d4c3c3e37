// The link that `muster run` prints ends in #key=KEY, which opens that job's texts and provisional scores. Keys are kept in
// localStorage, which other ports of the host cannot read. Each is sent only with the requests that name its job.
import { kIsOpenNetwork } from './transport.ts';

const kStored = 'muster.link_keys', kMaxKeys = 500;
const kMaxSentKeys = 16;  // A researcher has one key for each run of a job.
let unsaved: [string, string][] = [];  // Used where storage is forbidden.

function known_keys(): [job: string, key: string][] {
  if (kIsOpenNetwork) return [];
  try {
    return [...(JSON.parse(localStorage.getItem(kStored) ?? '[]') as [string, string][]), ...unsaved];
  } catch {
    return unsaved;
  }
}

// Whether the address was such a link.
export function take_link_key({ pathname, hash }: { pathname: string; hash: string }): boolean {
  const job = /^\/jobs\/([0-9a-f]{16})\b/.exec(pathname)?.[1], key = /^#key=((?:[0-9a-f]{16})?[0-9a-f]{32})$/.exec(hash)?.[1];
  if (job === undefined || key === undefined || kIsOpenNetwork) return false;
  const keys = [...known_keys().filter(([, other]) => other !== key), [job, key] as [string, string]].slice(-kMaxKeys);
  try {
    localStorage.setItem(kStored, JSON.stringify(keys));
    unsaved = [];
  } catch {
    unsaved = keys;
  }
  return true;
}

// Separated by commas; empty if the URL names no job with a key.
export function link_keys_for(url: string): string {
  return known_keys().flatMap(([job, key]) => (url.includes(job) ? [key] : [])).slice(-kMaxSentKeys).join(',');
}

// For a link to the API, which cannot have a header.
export function with_link_keys(url: string): string {
  const keys = link_keys_for(url);
  return keys === '' ? url : `${url}${url.includes('?') ? '&' : '?'}link_keys=${keys}`;
}
