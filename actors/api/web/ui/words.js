// Numbers and times as people read them. What is not known is a dash.

export const NONE = '–';
const orNone = format => value => (value == null || Number.isNaN(value) ? NONE : format(value));
const short = value => String(value >= 10 ? Math.round(value) : Math.round(value * 10) / 10);

export const count = orNone(value => (value < 10 ? short(value) : Math.round(value).toLocaleString('en')));
export const percent = orNone(value => `${short(value)} %`);
export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;

export const micros = orNone(us => {
  const size = Math.abs(us);
  const text = size < 1e3 ? `${Math.round(size)} µs` : size < 1e6 ? `${short(size / 1e3)} ms` : `${short(size / 1e6)} s`;
  return us < 0 ? `−${text}` : text;
});

// A latency of 0 means that nothing was measured.
export const latency = us => (us > 0 ? micros(us) : NONE);

export const bytes = orNone(value => {
  const step = Math.min(4, Math.floor(Math.log2(Math.max(value, 1)) / 10));
  return `${short(value / 1024 ** step)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][step]}`;
});

export const span = orNone(ms => {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
});

const two = number => String(number).padStart(2, '0');

// Local time, with the date unless it is today.
export function clock(ms) {
  const at = new Date(ms);
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(':');
  if (at.toDateString() === new Date().toDateString()) return time;
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${time}`;
}
