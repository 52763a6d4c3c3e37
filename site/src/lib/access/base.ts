// Under `muster view` the site is below /KEY. All other code uses paths from the root; the router and the API client add the base.

// The server writes the base into index.html. A pool's website has none.
export const kBase = typeof Document === 'undefined' ? '' : (document.querySelector('meta[name=base]')?.getAttribute('content') ?? '/').slice(0, -1);

const is_below = (url: string, base: string) => url.startsWith(base) && /^([/?#]|$)/.test(url.slice(base.length));

// Only a path from the root changes: not '#top', and not the address of another site.
export function with_base(url: string, base = kBase): string {
  return /^\/(?![/\\])/.test(url) && !is_below(url, base) ? base + url : url;
}

export function without_base(path: string, base = kBase): string {
  return is_below(path, base) ? path.slice(base.length) || '/' : path;
}

// Adds the base to every link as it appears, so that new tabs, downloads and copied links have it too.
export function keep_links_below_base(root: Element): void {
  if (kBase === '') return;
  const rewrite = () => {
    for (const link of root.querySelectorAll(`a[href^="/"]:not([href^="${kBase}"])`)) {
      const before = link.getAttribute('href') ?? '', after = with_base(before);
      if (after !== before) link.setAttribute('href', after);
    }
  };
  new MutationObserver(rewrite).observe(root, { childList: true, subtree: true, attributeFilter: ['href'] });
}
