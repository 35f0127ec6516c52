// The one websocket to system/console. It connects again by itself, and is closed while nobody sees the page.
import {call, session} from './api.js';
import {redraw} from './dom.js';
import {beginAnew, model, take} from './model.js';

const EVERY_MS = 1000;
// When the virtual address moves, nobody closes the connection to its last holder: silence is the only sign.
const SILENT_MS = 1.6 * EVERY_MS;
const MOST_PATIENCE_MS = 10000;
const ALWAYS = ['node', 'link', 'finding', 'journal'];

let socket = null;
let timer = 0;
let failures = 0; // connections in a row that brought no sample
let kinds = [];
let lastId = 0;
let hooks = null;
const commands = new Map(); // Id → who takes the lines that answer it

// Sends a command; `taker` gets each line that bears its Id. Answers the Id.
export function command(words, taker = () => {}) {
  if (socket?.readyState !== WebSocket.OPEN) return taker({Kind: 'refused', Why: `${location.host} does not respond.`});
  commands.set(++lastId, {taker, until: words.Do === 'trace' && words.Actor ? 'traced' : 'done'});
  socket.send(JSON.stringify({...words, Id: lastId}));
  return lastId;
}

function sendWatch() {
  command({Do: 'watch', Kinds: [...ALWAYS, ...kinds], EveryMs: EVERY_MS}, line => (model.trouble = line.Why ?? ''));
}

// What the view needs beside what is always watched.
export function watch(more) {
  if (more.join() === kinds.join()) return;
  kinds = more;
  if (socket?.greeted) sendWatch();
}

function expectLine() {
  clearTimeout(timer);
  timer = setTimeout(lost, Math.min(SILENT_MS * (1 + failures / 2), MOST_PATIENCE_MS));
}

function receive(event) {
  const line = JSON.parse(event.data);
  // A password that the browser remembers for this address comes with the handshake, and beats the token.
  if (line.Kind === 'hello' && line.You.toLowerCase() !== session.user.toLowerCase())
    return hooks.refused(`This browser remembers the password of ${line.You} for this address. Close all its windows, then log in again.`);
  expectLine();
  take(line);
  const waiting = commands.get(line.Id);
  if (waiting && (line.Kind === 'refused' || line.Kind === waiting.until)) commands.delete(line.Id);
  waiting?.taker(line);
  if (line.Kind === 'hello' && !socket.greeted) {
    socket.greeted = true;
    beginAnew();
    sendWatch();
    command({Do: 'history', Kinds: ['node', 'journal']});
  } else if (line.Kind === 'away' && !line.Away) {
    command({Do: 'history', Kinds: ['node', 'journal'], Members: [line.Node]});
  } else if (line.Kind === 'sampled') {
    failures = 0;
    model.heardMs = Date.now();
    if (!model.live) {
      model.live = true;
      hooks.live();
    }
  }
  if (!['node', 'actor', 'link', 'vip', 'file'].includes(line.Kind)) redraw();
}

function hangUp() {
  clearTimeout(timer);
  if (socket) {
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }
  socket = null;
  model.live = false;
  for (const {taker, until} of [...commands.values()]) taker({Kind: until, Cut: true});
  commands.clear();
}

// A member that takes the connection and ends it without a greeting may have refused the token. A call tells why.
async function askWhy() {
  const token = session.token;
  try {
    await call('GET', 'system/actors');
  } catch (refusal) {
    if (refusal.notAllowed && hooks && token === session.token) hooks.refused(refusal.message);
  }
}

function lost() {
  if (socket.opened && !socket.greeted) askWhy();
  hangUp();
  timer = setTimeout(connect, Math.min(100 * 2 ** failures++, 2000));
  redraw();
}

function connect() {
  if (!hooks || document.hidden) return;
  socket = new WebSocket(new URL('../api/v3/system/console', `wss://${location.host}${location.pathname}`));
  socket.onopen = () => {
    socket.opened = true;
    expectLine();
    socket.send(JSON.stringify({Do: 'log-in', Token: session.token}));
  };
  socket.onmessage = receive;
  socket.onclose = lost;
  expectLine();
}

function reconnect() {
  hangUp();
  failures = 0;
  connect();
}

// `given.live()` is called whenever samples begin to come, `given.refused(why)` when the token is of no use. Null closes.
export function follow(given) {
  hooks = given;
  reconnect();
}

document.addEventListener('visibilitychange', reconnect);
