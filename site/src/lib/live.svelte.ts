// What changes, as it changes: one stream a tab, closed while the tab is hidden. Six open streams stop a site over
// HTTP/1.1, so eight tabs must not hold eight of them.
import { kBase } from './access/base.ts';
import { with_link_keys } from './access/link_keys.ts';
import type { Schemas } from './api.ts';

export interface Events {
  pool: Schemas['PoolEvent']; machine: Schemas['MachineEvent']; job: Schemas['JobEvent']; marks: Schemas['MarksEvent'];
  settled: Schemas['SettledItem']; result: Schemas['ResultEvent']; resync: Schemas['ResyncEvent']; silence: Schemas['SilenceEvent'];
}
type Handlers = { [Name in keyof Events]?: (event: Events[Name]) => void };
interface Subscription { topics: string[]; handlers: Handlers }

const kNames: (keyof Events)[] = ['pool', 'machine', 'job', 'marks', 'settled', 'result', 'resync', 'silence'];
const kRetry_ms = 3_000;
const kReadAgain_ms = 10_000;  // Without a stream the pages ask, this often.
const kSilence_ms = 8_000;  // The server says something every 5 s: a line that is cut says nothing, nor that it is.

class Live {
  state = $state<'off' | 'opening' | 'live' | 'lost'>('off');
  since_ms = $state(0);  // When it was lost.
  silence = $state.raw<Schemas['SilenceEvent'] | null>(null);  // There is a stream, but the pool's server is not heard.

  #subscriptions = new Set<Subscription>();
  #source: EventSource | null = null;
  #opened_for = '';
  #after: string | null = null;  // The last event there was: a stream that is opened again goes on behind it.
  // What was told between a tab's first answers and its first stream is in neither, and what was asked for while the line
  // was lost did not come: all is read again once there is a stream.
  #is_behind = true;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #due = false;
  #heard_at = 0;

  constructor() {
    document.addEventListener('visibilitychange', () => this.#changed());
    addEventListener('online', () => this.#open());
    // A page that goes into the browser's own cache may hold no connection.
    addEventListener('pagehide', () => this.#close());
    addEventListener('pageshow', () => this.#changed());
    setInterval(() => this.state === 'lost' && !document.hidden && this.#read_again(), kReadAgain_ms);
    setInterval(() => this.#check_line(), 1_000);
  }

  subscribe(topics: string[], handlers: Handlers): () => void {
    const subscription = { topics, handlers };
    this.#subscriptions.add(subscription);
    this.#changed();
    return () => {
      this.#subscriptions.delete(subscription);
      this.#changed();
    };
  }

  // A page that goes and one that comes change the topics twice; the stream is opened once.
  #changed() {
    if (this.#due) return;
    this.#due = true;
    setTimeout(() => {
      this.#due = false;
      this.#open();
    }, 0);
  }

  #topics(): string {
    const topics = new Set<string>();
    for (const { topics: wanted } of this.#subscriptions) wanted.forEach((topic) => topics.add(topic));
    return [...topics].sort().slice(0, 8).join(',');
  }

  #close() {
    clearTimeout(this.#retry);
    this.#source?.close();
    this.#source = null;
    this.#opened_for = '';
  }

  #open() {
    const topics = document.hidden ? '' : this.#topics();
    if (topics === this.#opened_for && this.#source !== null) return;
    this.#close();
    if (topics === '') {
      if (!document.hidden) this.state = 'off';
      return;
    }
    if (this.state === 'off') this.state = 'opening';
    this.#opened_for = topics;
    const source = new EventSource(with_link_keys(`${kBase}/api/v1/events?topics=${topics}` + (this.#after === null ? '' : `&after=${encodeURIComponent(this.#after)}`)));
    this.#source = source;
    this.#heard_at = Date.now();
    source.onopen = () => {
      this.state = 'live';
      this.#heard_at = Date.now();
    };
    source.onerror = () => this.#lost(kRetry_ms);
    let begins = true;
    source.addEventListener('alive', (event) => {
      if (begins) this.silence = null;  // Behind this it is told, if it lasts.
      begins = false;
      this.#note(event);
      if (this.#is_behind) this.#read_again();
      this.#is_behind = false;
    });
    source.addEventListener('bye', (event) => this.#lost((JSON.parse(event.data) as Schemas['ByeEvent']).retry_ms));
    for (const name of kNames) source.addEventListener(name, (event) => this.#heard(name, event as MessageEvent<string>));
  }

  #heard(name: keyof Events, event: MessageEvent<string>) {
    this.#note(event);
    const data = JSON.parse(event.data) as never;
    if (name === 'silence') this.silence = data;
    if (name === 'resync') {
      this.silence = null;
      this.#is_behind &&= (data as Events['resync']).topics.includes('map');  // Of the map alone.
    }
    for (const { handlers } of this.#subscriptions) (handlers[name] as ((data: never) => void) | undefined)?.(data);
  }

  #note(event: MessageEvent<string>) {
    this.#heard_at = Date.now();
    if (event.lastEventId !== '') this.#after = event.lastEventId;
  }

  // The browser would try again by itself, but all tabs at once and with a URL that is old.
  #lost(wait_ms: number) {
    this.#close();
    if (this.state !== 'lost') this.since_ms = Date.now();
    this.state = 'lost';
    this.#is_behind = true;
    this.#retry = setTimeout(() => this.#open(), wait_ms * (0.75 + Math.random() / 2));
  }

  #check_line() {
    if (this.#source !== null && Date.now() - this.#heard_at > kSilence_ms) this.#lost(kRetry_ms);
  }

  #read_again() {
    for (const { handlers } of this.#subscriptions) handlers.resync?.({ topics: [] });
  }
}

export const live = new Live();

// For a component: heard while it is there. `topics` may depend on its state.
export function listen(topics: () => string[], handlers: Handlers) {
  $effect(() => {
    const wanted = topics();
    return wanted.length === 0 ? undefined : live.subscribe(wanted, handlers);
  });
}
