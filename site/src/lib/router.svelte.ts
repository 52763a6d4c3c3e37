// The current URL, navigation and scroll positions.
import { keep_links_below_base, with_base, without_base } from './access/base.ts';
import { take_link_key } from './access/link_keys.ts';
import { keep_focus } from './keep_focus.ts';

const current_path = () => without_base(location.pathname);

// Where we are: the address of the page that is there. `next` is the path that is gone to: until the code of its page is
// there the one before stays, and asks for nothing else.
class Place {
  path = $state(current_path());
  query = $state.raw(new URLSearchParams(location.search));
  next = $state(current_path());

  // What was gone to is there from now on.
  enter() {
    this.path = this.next;
    this.query = new URLSearchParams(location.search);
  }
}
export const place = new Place();

// How far down one was is kept by the history's entries, each named by when it was made; over a reload, too.
const kEntry = 'entry', kScrolls = 'muster.scrolls', kMostScrolls = 100;
let entry = 0;
const scrolls = new Map<number, number>();

function name_entry(known?: number) {
  entry = known ?? Date.now();
  history.replaceState({ [kEntry]: entry }, '');
}
function leave() {
  scrolls.set(entry, scrollY);
}
function read_scrolls() {
  try {
    const kept = JSON.parse(sessionStorage.getItem(kScrolls) ?? '[]') as [number, number][];
    for (const [its_entry, scroll] of kept) scrolls.set(its_entry, scroll);
  } catch {
    // Storage is forbidden: a reload begins at the top.
  }
}
function write_scrolls() {
  leave();
  try {
    sessionStorage.setItem(kScrolls, JSON.stringify([...scrolls].slice(-kMostScrolls)));
  } catch {
    // As above.
  }
}

// For a page that is on its way: how far down it was left; null: it is gone to anew.
let pending_scroll: number | null = null;
export function take_scroll(): number | null {
  const taken = pending_scroll;
  pending_scroll = null;
  return taken;
}

let returning: ReturnType<typeof setTimeout> | undefined;
// What comes from the server makes the page long enough for the place it was left at. Whoever scrolls himself is let be.
export function scroll_back(to: number, tries = 60) {
  clearTimeout(returning);
  scrollTo(0, to);
  if (Math.abs(scrollY - to) > 2 && tries > 0) returning = setTimeout(() => scroll_back(to, tries - 1), 50);
}

function arrive(changed_page: boolean, scroll: number | null) {
  clearTimeout(returning);
  place.next = current_path();
  if (changed_page) pending_scroll = scroll;
  else if (place.next === place.path) place.enter();  // Else its page is on its way.
}

export function go(url: string, how: { replace?: boolean } = {}) {
  const to = new URL(with_base(url), location.href);
  if (to.origin !== location.origin) {
    location.assign(to);
    return;
  }
  const changed_page = without_base(to.pathname) !== current_path();
  leave();
  if (!how.replace) entry = Date.now();
  history[how.replace ? 'replaceState' : 'pushState']({ [kEntry]: entry }, '', to);
  arrive(changed_page, null);
}

// Another view of the same page: what is empty leaves the URL. The page's own place in a list is left, too.
export function with_query(changes: Record<string, string | null>, keep_cursor = false): string {
  const query = new URLSearchParams(place.query);
  if (!keep_cursor) query.delete('cursor');
  for (const [name, value] of Object.entries(changes)) value === null || value === '' ? query.delete(name) : query.set(name, value);
  const text = query.toString();
  return place.path + (text === '' ? '' : '?' + text);
}

function followed(event: MouseEvent) {
  if (event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
  const link = (event.target as Element | null)?.closest?.('a');
  if (!link || link.target || link.hasAttribute('download') || link.origin !== location.origin) return;
  if (without_base(link.pathname).startsWith('/api/')) return;
  if (link.hash !== '' && link.pathname === location.pathname && link.search === location.search) return leave();
  event.preventDefault();
  go(link.href);
  // Where what it changes is looked at, once it is kept where one was. Another page of a list is read from its top: the list
  // stands before the links to its pages.
  const changes = link.dataset['changes'];
  const changed = changes === undefined ? link.closest('nav[aria-label="Pagination"]')?.previousElementSibling : document.getElementById(changes);
  changed?.scrollIntoView();
  keep_focus(link, changed);
}

function back_or_forward(event: PopStateEvent) {
  const known = event.state?.[kEntry] as number | undefined, changed_page = current_path() !== place.next;
  // To a place within this page: the browser has made the entry, and goes there by itself.
  if (known === undefined && !changed_page) return name_entry();
  leave();
  name_entry(known);
  const scroll = scrolls.get(entry) ?? 0;
  arrive(changed_page, scroll);
  if (!changed_page) scroll_back(scroll);
}

// The key leaves the address bar, so that a copied address does not share the texts.
function hide_link_key(): boolean {
  const has_key = take_link_key(location);
  if (has_key) history.replaceState(history.state, '', location.pathname + location.search);
  return has_key;
}

export function start_router() {
  hide_link_key();
  addEventListener('hashchange', () => {
    if (hide_link_key() || /^#(key|token|invitation)=/.test(location.hash)) location.reload();
  });
  keep_links_below_base(document.body);
  history.scrollRestoration = 'manual';
  read_scrolls();
  name_entry(history.state?.[kEntry] as number | undefined);
  pending_scroll = scrolls.get(entry) ?? null;
  addEventListener('click', followed);
  addEventListener('popstate', back_or_forward);
  addEventListener('pagehide', write_scrolls);
  for (const act of ['wheel', 'touchstart', 'mousedown', 'keydown']) addEventListener(act, () => clearTimeout(returning), { passive: true });
}
