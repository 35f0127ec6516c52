// The frame of the page: log-in, the bar at the top, and which view the address names.
import {actors} from './actor_views.js';
import {forgetLogIn, logIn, session} from './api.js';
import {address, members, overview} from './cluster_views.js';
import {announce, h, paintWith, redraw, show} from './dom.js';
import {waits} from './inspection_views.js';
import {keys} from './key_views.js';
import {journal, logs} from './line_views.js';
import {machines} from './machine_views.js';
import {activeMember, clearModel, findings, hasActive, isUp, model, reportedActive, spare} from './model.js';
import {files, objects} from './object_views.js';
import {badge, empty, place, problem, staleNotice} from './parts.js';
import {services} from './service_views.js';
import {follow, watch} from './stream.js';
import {supervision} from './supervision_views.js';
import {begin, closeTask, paintTask} from './task_dialog.js';
import {changePassword} from './tasks.js';
import {plural, span} from './words.js';
import {writes} from './write_views.js';

const VIEWS = {overview, members, writes, actors, waits, supervision, address, services, machines, files, objects, keys, journal, logs};
const STALE_MS = 2500; // a connection that is back sooner is not worth a word
const DEFAULT_USER = 'rocketskates';

let shown = null; // {name, view, words, state}
let refusal = '';
let begunMs = 0;
let lastSaid = '';
let hadActive = false;

function decoded(word) {
  try {
    return decodeURIComponent(word);
  } catch {
    return word;
  }
}

function enter() {
  shown?.view.leave?.(shown.state);
  const [first, ...words] = location.hash.slice(2).split('/').filter(Boolean).map(decoded);
  const name = Object.hasOwn(VIEWS, first) ? first : 'overview';
  shown = {name, view: VIEWS[name], words, state: {}};
  watch(shown.view.kinds ?? []);
  if (model.live) shown.view.enter?.(shown.state, words);
  redraw();
}

function start() {
  begunMs = Date.now();
  follow({live: () => shown.view.enter?.(shown.state, shown.words), refused: signOut});
}

function signOut(why) {
  refusal = why;
  follow(null);
  forgetLogIn();
  clearModel();
  closeTask();
  announce((lastSaid = ''));
  enter();
}

async function submitLogIn(event) {
  event.preventDefault();
  const {user, password} = event.target.elements;
  try {
    await logIn(user.value, password.value);
    start();
  } catch (failure) {
    refusal = failure.wrongLogIn ? 'The user or the password is wrong.' : failure.message;
    password.select();
  }
  redraw();
}

const brand = text => h('h1', h('img', {src: 'icon.svg', alt: '', width: 28, height: 28}), text);

const gate = () => h('main.gate', {key: 'gate'}, h('form.card', {onsubmit: submitLogIn}, brand('Holdfast'),
  h('label', 'User', h('input', {name: 'user', required: true, autofocus: true, autocomplete: 'username', autocapitalize: 'none'})),
  h('label', 'Password', h('input', {name: 'password', type: 'password', required: true, autocomplete: 'current-password'})),
  problem(refusal), h('button.primary', 'Log in')));

// The theme follows the system until somebody chooses.
const darkSystem = matchMedia('(prefers-color-scheme: dark)');
const theme = () => localStorage.getItem('theme') ?? (darkSystem.matches ? 'dark' : 'light');
const otherTheme = () => (theme() === 'dark' ? 'light' : 'dark');

function switchTheme() {
  localStorage.setItem('theme', otherTheme());
  redraw();
}

const stale = () => !model.live && Date.now() - Math.max(model.heardMs, begunMs) > STALE_MS;

// The cluster in a few words: [tone, text].
function verdict() {
  if (stale()) return ['error', 'Not connected'];
  if (!model.members.length || model.members.some(one => !one.node && !one.away)) return ['', 'Connecting'];
  if (!activeMember() && !reportedActive()) return ['error', 'Writes unavailable'];
  const standing = findings().filter(one => one.Severity !== 'note');
  if (standing.length) return [standing[0].Severity, plural(standing.length, 'finding')];
  return model.members.every(isUp) ? ['good', 'Healthy'] : ['warning', 'A member is unreachable'];
}

function summary() {
  if (stale() || verdict()[1] === 'Connecting') return '';
  const left = model.members.length > 1 && spare() >= 0 ? `, failure tolerance ${spare()}` : '';
  return `${model.members.filter(isUp).length} of ${model.members.length} up${left} · active: ${(activeMember() ?? reportedActive())?.name ?? 'none'}`;
}

const askPassword = user => () => begin(changePassword(user, {start, stop: () => follow(null)}));

const top = () => h('header.top',
  h('div.row',
    h('button.skip', {onclick: () => document.querySelector('main').focus()}, 'Skip to the content'),
    brand(model.hello?.Cluster || model.hello?.Name || 'Holdfast'),
    h('p.verdict', badge(...verdict()), h('span.quiet', summary())),
    h('div.tools',
      h('span.quiet', session.user),
      h('button', {onclick: askPassword(session.user), 'aria-haspopup': 'dialog'}, 'Password…'),
      h('button', {onclick: switchTheme, 'aria-label': `${otherTheme()} theme`}, otherTheme() === 'dark' ? 'Dark' : 'Light'),
      h('button', {onclick: () => signOut('')}, 'Sign out'))),
  h('nav.row', {'aria-label': 'Views'}, Object.entries(VIEWS).map(([name, view]) =>
    h('a', {href: place(name), 'aria-current': name === shown.name && 'page'}, view.title))));

function lostNotice() {
  // At the virtual IP, the member that responded last is the likeliest survivor.
  const others = model.members.filter(one => one.url?.startsWith('https://') && one.url.replace(/(:443)?\/?$/, '') !== location.origin)
    .sort((a, b) => !!a.away - !!b.away);
  return h('p.notice.error', h('span', h('b', `${location.host} does not respond. `),
    model.heardMs > 0 && `What you see is ${span(Date.now() - model.heardMs)} old. `, 'The page keeps trying.',
    others.length > 0 && [' Try a member’s own address:', others.map(one => [' ', h('a', {href: `${one.url.replace(/\/$/, '')}/ui/${location.hash}`}, one.name)])]));
}

const passwordNotice = () => h('p.notice.error', h('span', h('b', `${DEFAULT_USER} still has the default password.`), ' Anyone who can reach this address has full control of the cluster.'),
  model.hello.MayControl && h('button', {onclick: askPassword(DEFAULT_USER), 'aria-haspopup': 'dialog'}, 'Change it…'));

const frame = () => [top(), h('main', {tabindex: -1},
  stale() && lostNotice(),
  !!model.hello?.DefaultPassword && passwordNotice(),
  problem(model.trouble),
  staleNotice(shown.state),
  h('div.view', {key: location.hash, class: stale() && 'stale'}, model.heardMs ? [shown.view.draw(shown.state, shown.words)] : empty('Loading…')))];

paintWith(() => {
  if (hasActive() && !hadActive && shown.state.stale) shown.view.enter(shown.state, shown.words);
  hadActive = hasActive();
  document.documentElement.dataset.theme = theme();
  show(document.getElementById('page'), session.token ? frame() : [gate()]);
  paintTask();
  document.title = [session.token && shown.view.title, model.hello?.Cluster, 'Holdfast'].filter(Boolean).join(' · ');
  const state = session.token ? `${verdict()[1]}. ${summary()}` : '';
  if (state !== lastSaid) announce((lastSaid = state));
});

addEventListener('hashchange', enter);
darkSystem.addEventListener('change', redraw);
setInterval(() => session.token && !model.live && redraw(), 1000); // the age of the last picture
enter();
if (session.token) start();
