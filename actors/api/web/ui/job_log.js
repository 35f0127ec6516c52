// Follows the end of a job's log. Each request asks only for new bytes, and at most KEPT_BYTES stay in memory.
import {read} from './parts.js';

export const KEPT_BYTES = 256 * 1024;
const LINE_FEED = 10;
const COLOR_CODES = /\x1b\[[\d;]*[mK]/g;

function joinedTail(first, second) {
  const all = new Uint8Array(first.length + second.length);
  all.set(first);
  all.set(second, first.length);
  return all.slice(-KEPT_BYTES);
}

// The last bytes of the body and the size of the whole log; null if the body is too long to be worth reading.
// Release 0.3.0 ignores the offset and sends the whole log without its size, which sets `whole`.
async function readTail(response, offset) {
  const size = response.headers.get('X-Holdfast-Log-Size');
  const reader = response.body.getReader();
  if (size !== null && offset > 0 && size - offset > KEPT_BYTES) {
    await reader.cancel();
    return null;
  }
  let [bytes, received] = [new Uint8Array(), 0];
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    bytes = joinedTail(bytes, part.value);
    received += part.value.length;
  }
  return {bytes, size: Number(size ?? received), whole: size === null};
}

// Omits a line that is cut at the start, and a character that is incomplete at the end.
function textOf(bytes, size) {
  const start = bytes.length < size ? bytes.subarray(0, 4096).indexOf(LINE_FEED) + 1 : 0;
  return new TextDecoder().decode(bytes.subarray(start), {stream: true}).replace(COLOR_CODES, '').replace(/\r+\n?/g, '\n');
}

// Returns the log as {bytes, size, whole, text}. `known` is the previous result, if any.
export async function readLog(state, job, known) {
  const from = async offset => (await read(state, `jobs/${job}/log`, {offset}, 'GET', response => readTail(response, offset))).value;
  let got = known ? await from(known.size) : null;
  if (got && got.size === known.size) return known;
  if (got && got.size < known.size && state.stale) return known; // this member's copy is behind
  if (got && !got.whole && got.size > known.size) got.bytes = joinedTail(known.bytes, got.bytes);
  else if (!got?.whole) got = await from(-KEPT_BYTES);
  return {...got, text: textOf(got.bytes, got.size)};
}
