// A website that has made its own certificate serves HTTP and HTTPS on one port, and says so in index.html.
const has_own_certificate = typeof Document !== 'undefined' && document.querySelector('meta[name=own-certificate]') !== null;

// Whether others on the network can read this page's requests. It then sends no password, token or link key.
export const kIsOpenNetwork = has_own_certificate && location.protocol === 'http:';

const kPagesWithSecrets = /^\/(sign-in|register|verify|unsubscribe|forgot|reset)(\/|$)/;

// A link has its secret in the fragment, which a browser does not send.
export function needs_tls(path: string, hash: string): boolean {
  return kPagesWithSecrets.test(path) || hash.startsWith('#key=');
}

export function over_tls(url: string): string {
  const { host, port, protocol, pathname, search, hash } = new URL(url);
  return `https://${host}${port === '' && protocol === 'http:' ? ':80' : ''}${pathname}${search}${hash}`;
}

// Where curl and pip get the public downloads. They would refuse the website's own certificate.
export function downloads_origin(): string {
  if (!has_own_certificate || kIsOpenNetwork) return location.origin;
  return `http://${location.host}${location.port === '' ? ':443' : ''}`;
}

// The secret of an email's link. Earlier releases sent it in the query.
export function link_secret(name: string, query: URLSearchParams): string | null {
  return new URLSearchParams(location.hash.slice(1)).get(name) ?? query.get(name);
}
