// The view Keys. It never asks for a sealed value.
import {call} from './api.js';
import {h, redraw} from './dom.js';
import {beginDelete, beginEdit, editor, fetchKey, valueOf} from './key_editor.js';
import {empty, facts, link, load, place, problem, readValue, section, table} from './parts.js';
import {NONE, bytes, count, span} from './words.js';

const KEYS_PER_PAGE = 100;

const lifetime = key => (key.TtlMs ? `${span(key.TtlMs)}${key.Revoked ? ', revoked' : ''}` : NONE);

// The places in the queue of a lock are shown as a number beside that lock.
const lockOf = key => key.TtlMs > 0 && key.Key.match(/^(locks\/.+)\/\.queue\/[^/]+$/)?.[1];

function withoutWaiters(page) {
  const isShown = name => page.some(one => one.Key === name);
  return page.filter(one => !isShown(lockOf(one))).map(one => ({...one, waiters: page.filter(other => lockOf(other) === one.Key).length}));
}

function loadKeys(state, prefix, from) {
  Object.assign(state, {prefix, from});
  load(state, 'page', readValue(state, 'kv', {prefix, from, values: 'false'}));
}

function keyList(state) {
  const all = state.page?.Keys ?? [];
  const next = all[KEYS_PER_PAGE]?.Key;
  const tools = [
    h('input', {type: 'search', placeholder: 'Prefix', 'aria-label': 'Filter by prefix', oninput: event => loadKeys(state, event.target.value)}),
    h('button', {disabled: !!state.draft, onclick: () => beginEdit(state, null, state.prefix)}, 'New key')];
  return section('Keys', tools, problem(state.error), editor(state, name => (location.hash = place('keys', name))),
    !!state.page && table('Keys', [
      {title: 'Key', long: true, cell: one => [link(one.Key, 'keys', one.Key), one.waiters > 0 && [' ', link(`(${count(one.waiters)} waiting)`, 'waits')]]},
      {title: 'Revision', number: true, cell: one => one.Revision},
      {title: 'Lifetime', cell: lifetime},
      {title: 'Sealed', cell: one => (one.Sealed ? 'yes' : 'no')},
    ], withoutWaiters(all.slice(0, KEYS_PER_PAGE)), {none: 'No keys.'}),
    !!(next || state.from) && h('footer.tools',
      h('button', {disabled: !state.from, onclick: () => loadKeys(state, state.prefix)}, 'First'),
      h('button', {disabled: !next, onclick: () => loadKeys(state, state.prefix, next)}, 'Next')));
}

// Read from the member's own copy, so that it needs no quorum. Users without the permission see nothing.
async function loadEtcd(state) {
  state.etcd = await call('GET', 'etcd', {query: {consistency: 'local'}}).catch(() => null);
  redraw();
}

const etcdKeyspace = etcd => !!(etcd?.Enabled || etcd?.Keys || etcd?.Importing) && section('etcd keyspace', null, facts([
  ['On this member', !etcd.Enabled ? 'not served' : etcd.Port ? `port ${etcd.Port}` : 'loopback only'],
  etcd.Importing && ['Import', 'in progress'],
  ['Keys', count(etcd.Keys)],
  ['Leases', count(etcd.Leases)],
  ['Revision', String(etcd.Revision)],
  ['Size', `${bytes(etcd.LiveBytes)} of ${bytes(etcd.Quota)}, ${bytes(etcd.Bytes)} with history`]]));

// `state.key` is undefined until it is loaded, and null if it does not exist.
const loadKey = (state, name) => load(state, 'key', fetchKey(state, name));

function keyDetails(state, name) {
  const {key, draft} = state;
  const button = (text, begin) => !!key && h('button', {disabled: !!draft, onclick: () => begin(state, key, name)}, text);
  return section(name, [link('All keys', 'keys'), button('Edit', beginEdit), button('Delete', beginDelete)], problem(state.error),
    editor(state, () => loadKey(state, name)),
    !draft && (key ? [facts([['Revision', key.Revision], ['Lifetime', lifetime(key)]]), valueOf(key)] : key === null && empty('This key does not exist.')));
}

export const keys = {
  title: 'Keys',
  enter: (state, words) => (words.length ? loadKey(state, words.join('/')) : [loadKeys(state, state.prefix, state.from), loadEtcd(state)]),
  draw: (state, words) => (words.length ? keyDetails(state, words.join('/')) : [keyList(state), etcdKeyspace(state.etcd)]),
};
