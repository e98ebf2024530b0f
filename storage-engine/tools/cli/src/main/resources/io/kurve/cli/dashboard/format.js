// Numbers and times as text. An unknown value is a dash, never a zero.

export const UNKNOWN = '–';

const SIZE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 });
const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

const orUnknown = (format) => (value) => (Number.isFinite(value) ? format(value) : UNKNOWN);

export const number = orUnknown((value) => (value >= 100 ? WHOLE : SHORT).format(value));

export const size = orUnknown((bytes) => {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), SIZE_UNITS.length - 1);
  return `${number(power ? bytes / 1024 ** power : Math.round(bytes))} ${SIZE_UNITS[power]}`;
});

export const throughput = orUnknown((bytes) => `${size(bytes)}/s`);

export const latency = orUnknown((seconds) => {
  if (seconds >= 1) return `${number(seconds)} s`;
  return seconds >= 1e-3 ? `${number(seconds * 1e3)} ms` : `${number(seconds * 1e6)} µs`;
});

export const duration = orUnknown((seconds) => {
  if (seconds < 120) return `${Math.max(0, Math.round(seconds))} s`;
  if (seconds < 2 * 3600) return `${Math.round(seconds / 60)} min`;
  return seconds < 2 * 86400 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
});

/** Rounds down, so that 100 % means all. */
export const percent = (part, whole) => `${whole ? Math.floor((100 * part) / whole) : 0} %`;

export const count = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;

export const clock = (millis) => CLOCK.format(millis);

/** @param instant in ISO 8601, or null */
export const ago = (instant) => (instant ? `${duration((Date.now() - Date.parse(instant)) / 1000)} ago` : UNKNOWN);

export const sum = (items, value) => items.reduce((total, item) => total + value(item), 0);
