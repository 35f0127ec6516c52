// The views Services and Keys. They only read, and never ask for a sealed value.
import {call} from './api.js';
import {h} from './dom.js';
import {answers, findings, model} from './model.js';
import {badge, empty, facts, findingList, link, load, memberLink, problem, section, sentence, table} from './parts.js';
import {NONE, bytes, count, span} from './words.js';

const KEYS_PER_PAGE = 100;

function serviceState({member, State, Failing}) {
  if (!answers(member)) return badge('', 'unknown');
  return Failing ? badge('error', 'failing') : badge(State === 'running' ? 'good' : '', State);
}

export const services = {
  title: 'Services',
  draw() {
    const rows = model.members.flatMap(member => (member.node?.Services ?? []).map(one => ({...one, member})));
    return [
      findingList(findings().filter(one => one.Rule.startsWith('service-'))),
      section('Services', null, table('Services on each member', [
        {title: 'Service', cell: one => one.Name},
        {title: 'Member', cell: one => memberLink(one.member)},
        {title: 'State', cell: serviceState},
        {title: 'Configuration', number: true, cell: one => one.ConfigRevision || NONE},
        {title: 'Restarts', number: true, cell: one => count(one.Restarts)},
        {title: 'Last error', long: true, cell: one => sentence(one.ConfigError || one.Error || NONE)},
      ], rows.sort((a, b) => a.Name.localeCompare(b.Name)), {none: 'No member has a file in /etc/holdfast/services.'})),
    ];
  },
};

const lifetime = key => (key.TtlMs ? `${span(key.TtlMs)}${key.Revoked ? ', revoked' : ''}` : NONE);

function loadKeys(state, prefix, from) {
  Object.assign(state, {prefix, from});
  load(state, 'page', call('GET', 'kv', {query: {prefix, from, values: 'false'}}));
}

function keyList(state) {
  const all = state.page?.Keys ?? [];
  const next = all[KEYS_PER_PAGE]?.Key;
  const filter = h('input', {type: 'search', placeholder: 'Prefix', 'aria-label': 'Filter by prefix', oninput: event => loadKeys(state, event.target.value)});
  return section('Keys', filter, problem(state.error), !!state.page && table('Keys', [
    {title: 'Key', long: true, cell: one => link(one.Key, 'keys', one.Key)},
    {title: 'Revision', number: true, cell: one => one.Revision},
    {title: 'Lifetime', cell: lifetime},
    {title: 'Sealed', cell: one => (one.Sealed ? 'yes' : 'no')},
  ], all.slice(0, KEYS_PER_PAGE), {none: 'No keys.'}),
  !!(next || state.from) && h('footer.tools',
    h('button', {disabled: !state.from, onclick: () => loadKeys(state, state.prefix)}, 'First'),
    h('button', {disabled: !next, onclick: () => loadKeys(state, state.prefix, next)}, 'Next')));
}

function keyValue(key) {
  if (key.Value == null) return empty(key.Sealed ? 'The value is sealed.' : 'You have no permission to read the value.');
  const raw = Uint8Array.from(atob(key.Value), letter => letter.charCodeAt(0));
  try {
    return h('pre', new TextDecoder('utf-8', {fatal: true}).decode(raw));
  } catch {
    return empty(`${bytes(raw.length)} of binary data.`);
  }
}

function keyDetails(state, name) {
  const key = state.page?.Keys.find(one => one.Key === name);
  return section(name, link('All keys', 'keys'), problem(state.error),
    key ? [facts([['Revision', key.Revision], ['Lifetime', lifetime(key)]]), keyValue(key)] : !!state.page && empty('This key does not exist.'));
}

export const keys = {
  title: 'Keys',
  enter: (state, words) => (words.length ? load(state, 'page', call('GET', 'kv', {query: {prefix: words.join('/')}})) : loadKeys(state, state.prefix)),
  draw: (state, words) => (words.length ? keyDetails(state, words.join('/')) : keyList(state)),
};
