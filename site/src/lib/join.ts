// The ways to run a worker that /join offers, and the command for each.
import type { Schemas } from './api.ts';
import { docker_gpu_flags, engine_folder, engine_image, type Engine, type Make } from './engines/lent_engines.ts';

type Method = Schemas['JoinCommand']['kind'];
type Files = { name: string }[];

// The downloads, named as by ./dev package.
const kImageFile = 'muster-worker-image.tar.gz';
const kArchives = { 'x86-64': 'muster-linux-x86_64.tar.gz', aarch64: 'muster-linux-aarch64.tar.gz' };

const has_file = (downloads: Files, file: string) => downloads.some(({ name }) => name === file);

// The processors for which an archive is offered.
export function offered_processors(downloads: Files): string[] {
  return Object.entries(kArchives).filter(([, file]) => has_file(downloads, file)).map(([processor]) => processor);
}

// The method to select: the user's choice if it is offered, otherwise one whose download exists. Without downloads it
// is the binary, which a user who built muster already has.
export function join_method(picked: Method | null, offered: Method[], downloads: Files): Method {
  if (picked !== null && offered.includes(picked)) return picked;
  const has_only_image = offered_processors(downloads).length === 0 && has_file(downloads, kImageFile);
  return has_only_image && offered.includes('docker') ? 'docker' : 'program';
}

// The worker's flags of the same names, as typed. An empty text is no limit.
export type Limits = Record<'threads' | 'memory' | 'disk' | 'hours', string>;
export interface JoinChoices {
  limits: Limits;
  service: boolean;
  engine: Engine;
  gpus: boolean;
  make: Make;  // Of the GPUs.
}

const kDays = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];

function minute_of_day(text: string): number {
  const [, hour, minute = '0'] = /^(\d\d?)(?::([0-5]\d))?$/.exec(text) ?? [];
  return Number(hour) * 60 + Number(minute);
}

// As LendingHours::parse(). Both are tested on the cases in tests/data/lending_hours.json.
function is_period(text: string): boolean {
  const [, days = '', times = ''] = /^(\D*)(.*)$/.exec(text) ?? [];
  const [from = NaN, to = NaN, ...rest] = times.split('-').map(minute_of_day), kDay = 24 * 60;
  const has_days = days.split('-').length <= 2 && days.split('-').every((day) => day.length >= 3 && kDays.some((name) => name.startsWith(day)));
  return text !== '' && (days === '' || has_days) && (times === '' || (rest.length === 0 && from !== to && from < kDay && to <= kDay));
}

const kSize = /^[1-9]\d{0,5}$/;
const kRules: Record<keyof Limits, [valid: (text: string) => boolean, advice: string]> = {
  threads: [(text) => /^[1-9]\d*$/.test(text) && Number(text) <= 1024, 'Enter a whole number from 1 to 1024.'],
  memory: [(text) => kSize.test(text), 'Enter a whole number, such as 8.'],
  disk: [(text) => kSize.test(text), 'Enter a whole number, such as 50.'],
  hours: [(text) => text.replaceAll(' ', '').toLowerCase().split(',').every(is_period), 'Write 18:00-08:00, or Mon-Fri 18:00-08:00, Sat-Sun.'],
};

const compact = (text: string) => text.trim().replace(/\s+/g, ' ');

// Empty if the text is valid.
export function limit_problem(name: keyof Limits, text: string): string {
  const [valid, advice] = kRules[name], value = compact(text);
  return value === '' || valid(value) ? '' : advice;
}

function shell_word(text: string): string {
  return /^[\w.:/=+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

// Double quotes work in every shell, and a valid limit has no character that is special within them.
function limit_flags(limits: Limits): string {
  return (Object.keys(kRules) as (keyof Limits)[]).map((name) => {
    const value = compact(limits[name]);
    if (value === '' || limit_problem(name, value) !== '') return '';
    if (name === 'memory' || name === 'disk') return ` --${name} ${value}GB`;
    return ` --${name} ${/[ ,]/.test(value) ? `"${value}"` : value}`;
  }).join('');
}

// The server's command for a method, with the lender's choices. `site` is this website's origin if it offers an
// archive, and `zone` the lender's time zone, which a container does not know.
export function join_line(kind: Method, command: string, choices: JoinChoices, site: string | null, zone: string): string {
  // Without --device, a worker takes every GPU that an installed engine can use.
  const flags = (choices.gpus ? '' : ' --device cpu') + limit_flags(choices.limits);
  if (kind === 'docker') {
    // The server's command detects GPUs with a POSIX shell, which Windows lacks.
    const options = (choices.gpus ? `${docker_gpu_flags(choices.engine, choices.make)} ` : '') + (flags.includes('--hours') ? `-e TZ=${shell_word(zone)} ` : '');
    const line = command.replace(/\$\(.*?\) /, () => options);
    return line.replace(' muster-worker:', ` ${engine_image(choices.engine)}:`) + flags;
  }
  const with_engine = (choices.engine === 'native' ? '' : `PATH="$PATH:${engine_folder(choices.engine)}/bin" `) + command;
  const [token, where] = with_engine.split(' muster worker');
  if (where === undefined) return with_engine + flags;
  if (site === null) return `${token} muster ${choices.service ? 'service install worker --' : 'worker'}${where}${flags}`;
  return `curl -fsSL ${shell_word(`${site}/join.sh`)} | ${token} sh -s -- --from ${shell_word(site)}${choices.service ? ' --service' : ''}${where}${flags}`;
}
