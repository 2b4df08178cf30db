// Formats values as tandemqctl does, but in the browser's time zone. Times are in milliseconds.
const UNITS = [[86_400_000, 'd'], [3_600_000, 'h'], [60_000, 'min'], [1000, 's']];
const NEVER_S = 4_294_967_295;

export const count = (number) => Math.round(number).toLocaleString('en');

export const compact = (number) => number.toLocaleString('en',
  { notation: Math.abs(number) < 10_000 ? 'standard' : 'compact', maximumSignificantDigits: 4 });
export const plural = (number, noun, nouns = `${noun}s`) => `${count(number)} ${number === 1 ? noun : nouns}`;
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const shorten = (text, most) => (text.length > most ? `${text.slice(0, most)}…` : text);

export function bytes(number) {
  const names = ['B', 'KB', 'MB', 'GB', 'TB'];
  let at = 0;
  for (; number >= 1024 && at < names.length - 1; ++at) number /= 1024;
  return `${at && number < 100 ? number.toFixed(1) : Math.floor(number)} ${names[at]}`;
}

export function duration(ms) {
  const at = UNITS.findIndex(([unit]) => ms >= unit);
  if (at < 0) return '0 s';
  const [[unit, name], smaller] = [UNITS[at], UNITS[at + 1]];
  const rest = smaller ? Math.floor((ms % unit) / smaller[0]) : 0;
  return `${Math.floor(ms / unit)} ${name}${rest ? ` ${rest} ${smaller[1]}` : ''}`;
}

export function moment(ms) {
  const at = new Date(ms);
  const time = at.toLocaleTimeString('en-GB');
  if (at.toDateString() === new Date().toDateString()) return time;
  return `${at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${time}`;
}

export const day = (ms) => new Date(ms)
  .toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year: 'numeric' });

export const dayAndTime = (ms) => `${day(ms)} ${new Date(ms).toLocaleTimeString('en-GB')}`;

// Returns "3 min ago" or "in 12 d": only the largest unit.
export function ago(ms) {
  const past = Date.now() - ms;
  if (Math.abs(past) < 2000) return 'just now';
  const text = duration(Math.abs(past)).split(' ', 2).join(' ');
  return past > 0 ? `${text} ago` : `in ${text}`;
}

const SHOWS = {
  count, bytes, duration, ago, time: moment,
  age: (ms) => duration(Date.now() - ms),
  seconds: (s) => (s === NEVER_S ? 'never' : duration(s * 1000)),
};

// Control characters, and those that turn the direction of a line, are shown by their numbers.
export const harmless = (text) => String(text ?? '').replace(/[\p{Cc}\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu,
  (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

// Converts the UTC times in a message of the broker to local time.
export const sentence = (text) => harmless(text).replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ/g,
  (time) => moment(Date.parse(time.replace(' ', 'T'))));

// Returns a clause of the broker, such as "it cannot be reached", as a sentence of its own.
export const statement = (text) => sentence(text).replace(/^[a-z]+(?=[ :]|$)/, capital).replace(/(?<![.!?])$/, '.');

const ITEMS = { passwd: 'Users', acl: 'Access rules', bridges: 'Bridges', accounts: 'Accounts' };

// Rewords the summary of a change with the names of the pages: "Users: added anna", "ack: disk → memory".
export const changeText = (text) => harmless(text)
  .replace(/(^|; )(passwd|acl|bridges|accounts): /g, (_, before, item) => `${before}${ITEMS[item]}: `)
  .replace(/: '([^']*)' to '([^']*)'(?=$|[;,])/g, (_, old, now) => `: ${old || 'not set'} → ${now || 'not set'}`);

// Returns the value at a key such as "drops.expired".
export const valueOf = (row, key) => key.split('.').reduce((part, name) => part?.[name], row);

// Returns the text of a row's column.
export function cell(row, { key, show }) {
  const value = valueOf(row, key);
  if (value == null && show === 'payload') return row[`${key}_base64`] ? 'not text' : '–';
  if (value == null || value === '') return '–';
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'number') return (SHOWS[show] ?? String)(value);
  if (Array.isArray(value)) return harmless(value.map(String).join(', ')) || '–';
  return harmless(typeof value === 'object' ? JSON.stringify(value) : value);
}
