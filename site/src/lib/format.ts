// How numbers are written: English format everywhere, so that what is copied parses.

const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });

// What stands where there is nothing; the reason stands beside it, or in its title.
export const kNone = '–';

export function count(value: number): string {
  return whole.format(value);
}

// "1 item", "2 items", "no items" is for sentences: said where it is wanted.
export function counted(value: number, one: string, many = one + 's'): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

// Small whole numbers in a sentence are words; zero is "no".
export function in_words(value: number, one: string, many = one + 's'): string {
  const words = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
  const word = words[value];
  return word === undefined ? counted(value, one, many) : `${word} ${value === 1 ? one : many}`;
}

// As C's printf, and so the command line, has it: a half goes to the even digit, where toFixed takes the larger one. 9 of
// 32 is 0.28125, and 0.2812. A number is exactly halfway only if it is an odd multiple of 2^-(digits + 1).
export function fixed(value: number, digits: number): string {
  if (Math.abs(value * 2 ** (digits + 1)) % 2 !== 1) return value.toFixed(digits);
  const power = 10 ** digits, below = Math.floor(value * power);
  return ((below % 2 === 0 ? below : below + 1) / power).toFixed(digits);
}

// A score as `muster run` prints it: four decimals. A perplexity of a million or more has an exponent, so that it fits a column.
const kHuge = 1e6;
export function score(value: number | null): string {
  if (value === null || !Number.isFinite(value)) return kNone;
  return Math.abs(value) < kHuge ? fixed(value, 4) : value.toExponential(4);
}

// A difference: with its sign, and no "-0.00".
export function signed(value: number, digits = 2): string {
  const text = fixed(Math.abs(value), digits);
  if (Number(text) === 0) return '0.' + '0'.repeat(digits);
  return (value < 0 ? '-' : '+') + text;
}

// A log-likelihood, in nats.
export function nats(value: number | null): string {
  return value === null ? kNone : fixed(value, 4);
}

// How far an answer is above the next one. Per character that is little, and has a digit more.
export function margin(value: number | null): string {
  return value === null ? kNone : value.toFixed(value < 0.1 ? 3 : 2);
}

// Three digits: 0.413, 41.3, 413, 4,130.
export function rate(value: number): string {
  if (value === 0) return '0';
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value))));
  return digits > 3 ? String(Number(value.toPrecision(3))) : new Intl.NumberFormat('en-US', { minimumFractionDigits: 0, maximumFractionDigits: digits }).format(value);
}

export function bytes(value: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    ++unit;
  }
  return `${unit === 0 || value >= 100 ? value.toFixed(0) : value.toFixed(1)} ${units[unit]}`;
}

// In the units of a lender's limits and of `muster status`: "4.0 GB".
export function decimal_bytes(value: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, value)) / 3));
  return power === 0 ? `${value} B` : `${(value / 1000 ** power).toFixed(1)} ${' kMGT'[power]}B`;
}

// Weights: "14 M", "1.4 B".
export function parameters(value: number | null): string {
  if (value === null) return kNone;
  if (value >= 1e9) return `${trimmed(value / 1e9)} B`;
  if (value >= 1e6) return `${trimmed(value / 1e6)} M`;
  return count(value);
}
function trimmed(value: number): string {
  return value >= 10 ? value.toFixed(0) : value.toFixed(1).replace('.0', '');
}

// A share of a whole. Never "100 %" unless it is all, never "0 %" unless it is none.
export function share(part: number, all: number): string {
  if (all === 0) return kNone;
  if (part === all) return '100 %';
  if (part === 0) return '0 %';
  const percent = (part / all) * 100;
  if (percent >= 99) return `${Math.min(percent, 99.99).toFixed(2)} %`;
  return `${Math.max(percent, 0.01).toFixed(percent < 10 ? 2 : 1)} %`;
}

// Progress: whole percents, rounded down, so that 100 means over.
export function percent(settled: number, total: number | null): string {
  return total === null || total === 0 ? '0 %' : `${Math.floor((settled / total) * 100)} %`;
}

// It stays on one line.
export function p_value(p: number): string {
  return (p < 0.001 ? 'p < 0.001' : `p = ${p < 0.01 ? p.toFixed(3) : p.toFixed(2)}`).replaceAll(' ', '\u00a0');
}

// "1.2e-02", as `muster why` writes differences.
export function tiny(value: number): string {
  if (value === 0) return '0';
  const [mantissa, exponent] = value.toExponential(1).split('e') as [string, string];
  const power = Number(exponent);
  return `${mantissa}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
}

// Ids are told apart by their first eight digits.
export function short(id: string): string {
  return id.slice(0, 8);
}
