// Who is signed in. Asked until it is known; signing in and out say it anew.
import { kBase } from './access/base.ts';
import { GET, type Problem, type Schemas, answer, patience, use_csrf } from './api.ts';

const kFirstWait_s = 1, kMostWait_s = 30;
const kOnlyInPools = ['accounts', 'machines', 'operator', 'shares', 'submit'];

class Session {
  readonly is_local = kBase !== '';  // The website is that of `muster view`: one user's runs, without a pool.
  user = $state.raw<Schemas['User'] | null>(null);
  known = $state(false);  // The server has answered.
  problem = $state.raw<Problem | null>(null);  // Why it has not.
  // How the website admits users. Until the server has answered, it is assumed to be open.
  site = $state.raw<Schemas['Site']>({ registration: 'open', requires_sign_in: false, has_mailer: true });
  private missing = $state.raw<readonly string[]>(this.is_local ? kOnlyInPools : []);
  #wait_s = kFirstWait_s;
  #retry: ReturnType<typeof setTimeout> | undefined;

  take(session: Schemas['Session']) {
    clearTimeout(this.#retry);
    this.#wait_s = kFirstWait_s;
    this.user = session.user;
    this.known = true;
    this.problem = null;
    if (session.lacks) this.missing = session.lacks;  // Whoever signs out changes nothing about that.
    if (session.site) this.site = session.site;
    use_csrf(session.csrf, () => this.#ask_anew());
  }
  // Whoever was signed in here is not any more.
  end() {
    this.take({ user: null, csrf: null, expires_at_ms: null });
  }
  // It may have ended in another tab, by a new password, or with time: then pages offer to sign in again, and to come back.
  #ask_anew() {
    if (!this.known) return;  // It is being asked.
    this.known = false;
    void this.ask();
  }
  async ask() {
    const signal = patience(new AbortController());
    const got = await answer(GET('/session', { signal }), signal);
    if (got === null || this.known) return;
    if (!got.problem) return this.take(got.data);
    // The same is not said again: it is read out.
    if (got.problem.detail !== this.problem?.detail) this.problem = got.problem;
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => void this.ask(), 1000 * Math.max(got.wait_s, this.#wait_s) * (1 + Math.random() / 4));
    this.#wait_s = Math.min(2 * this.#wait_s, kMostWait_s);
  }
  // The mailer may have started or stopped since the page was opened.
  async refresh_site() {
    const got = await answer(GET('/session'));
    if (got?.data?.site) this.site = got.data.site;
  }
  // What this website cannot do yet is not offered.
  lacks(what: NonNullable<Schemas['Session']['lacks']>[number]): boolean {
    return this.missing.includes(what);
  }
  get is_operator(): boolean {
    return this.user?.role === 'operator';
  }
}
export const session = new Session();
