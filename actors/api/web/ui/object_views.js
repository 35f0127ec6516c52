// The views Files and Objects. They only read.
import {call, request, segment} from './api.js';
import {h, redraw} from './dom.js';
import {answers, findings, model} from './model.js';
import {badge, empty, findingList, link, load, memberLink, place, problem, section, table} from './parts.js';
import {NONE, bytes, count, plural} from './words.js';

const PAGE = 50;
const MOST_NAMES = 500;

const trail = (view, words) => h('nav.trail', {'aria-label': 'Path'}, words.map((word, at) => [at > 0 && ' / ', link(word, view, ...words.slice(0, at + 1))]));
const choices = (label, view, names, chosen, counts = {}) => h('nav.choices', {'aria-label': label},
  names.map(name => h('a', {href: place(view, name), 'aria-current': name === chosen && 'true'},
    name in counts ? `${name} (${count(counts[name])})` : name)));

function fileState(files) {
  if (files.Trouble || files.Lost?.length) return badge('error', files.Trouble || `${plural(files.Lost.length, 'file')} lost`);
  if (files.Full) return badge('warning', 'disk full');
  return files.Missing ? badge('note', 'copying') : badge('good', 'in sync');
}

export const files = {
  title: 'Files',
  kinds: ['file'],
  enter(state, [root = 'files', ...path]) {
    load(state, 'names', call('GET', root === 'isos' ? 'isos' : 'files', {query: {path: path.length && `/${path.join('/')}`}}));
  },
  draw(state, [root = 'files', ...path]) {
    const ofFiles = cell => member => (answers(member) && member.files?.FreeBytes != null ? cell(member.files) : NONE);
    const entry = name => (name.endsWith('/') ? link(name, 'files', root, ...path, name.slice(0, -1)) : name);
    return [
      findingList(findings().filter(one => one.Rule.startsWith('file'))),
      section('Replication', null, table('Files on each member', [
        {title: 'Member', cell: memberLink},
        {title: 'State', cell: ofFiles(fileState)},
        {title: 'Missing', number: true, cell: ofFiles(one => (one.Missing ? `${plural(one.Missing, 'file')}, ${bytes(one.MissingBytes)}` : 'nothing'))},
        {title: 'Free space', number: true, cell: ofFiles(one => bytes(one.FreeBytes))},
        {title: 'Corrupt', number: true, cell: ofFiles(one => count(one.Bad))},
        {title: 'Untracked', number: true, cell: ofFiles(one => count(one.Strangers))},
      ], model.members)),
      section(trail('files', [root, ...path]), choices('Trees', 'files', ['files', 'isos'], root), problem(state.error),
        state.names?.length ? h('ul.names', state.names.slice(0, MOST_NAMES).map(name => h('li', entry(name)))) : !!state.names && empty('This directory is empty.'),
        state.names?.length > MOST_NAMES && empty(`The first ${MOST_NAMES} of ${count(state.names.length)} names.`)),
    ];
  },
};

const keyOf = object => object.Uuid ?? object.Name ?? object.ID ?? object.Id ?? object.Addr;

function loadList(state, kind, offset, filter = state.filter) {
  Object.assign(state, {offset, filter});
  const query = {limit: PAGE, offset, Key: filter && `Re((?i)${filter.replace(/[^\w\s-]/g, sign => `\\x{${sign.codePointAt(0).toString(16)}}`)})`};
  load(state, 'list', request('GET', segment(kind), {query}));
}

// A kind that the user may not list gets no count.
async function loadCounts(state, kinds) {
  const totalOf = kind => request('HEAD', segment(kind)).then(got => got.headers.get('X-DRP-LIST-FILTER-COUNT'), () => null);
  const totals = await Promise.all(kinds.map(totalOf));
  state.counts = Object.fromEntries(kinds.flatMap((kind, at) => (totals[at] === null ? [] : [[kind, Number(totals[at])]])));
  redraw();
}

function objectList(state, kind) {
  const rows = state.list?.value ?? [];
  const total = Number(state.list?.headers.get('X-DRP-LIST-FILTER-COUNT') ?? 0);
  const turn = (text, offset) => h('button', {disabled: offset < 0 || offset >= total, onclick: () => loadList(state, kind, offset)}, text);
  return section(kind, h('input', {type: 'search', placeholder: 'Filter by key', 'aria-label': 'Filter by key', oninput: event => loadList(state, kind, 0, event.target.value)}),
    problem(state.error), !!state.list && table(kind, [
      {title: 'Key', long: true, cell: one => link(keyOf(one), 'objects', kind, keyOf(one))},
      ...rows.some(one => one.Uuid && one.Name) ? [{title: 'Name', cell: one => one.Name}] : [],
      {title: 'Description', long: true, cell: one => one.Description || NONE},
      {title: 'Content pack', cell: one => one.Bundle || NONE},
    ], rows, {none: `No ${kind}.`}),
    total > PAGE && h('footer.tools', turn('Previous', state.offset - PAGE), turn('Next', state.offset + PAGE),
      h('span.quiet', `${state.offset + 1} to ${state.offset + rows.length} of ${count(total)}`)));
}

export const objects = {
  title: 'Objects',
  enter(state, [kind = 'machines', key]) {
    // A link from anybody names the kind, and must not lead to any other route.
    load(state, 'kinds', call('GET', 'objects').then(kinds => {
      if (!kinds.includes(kind)) throw new Error(`There are no objects of the kind ${kind}.`);
      if (key) {
        load(state, 'object', call('GET', `${segment(kind)}/${segment(key)}`));
      } else {
        loadList(state, kind, 0);
        loadCounts(state, kinds.filter(one => one !== 'preferences')); // they have no list route
      }
      return kinds;
    }));
  },
  draw: (state, [kind = 'machines', key]) => (key
    ? section(trail('objects', [kind, key]), null, problem(state.error), !!state.object && h('pre', JSON.stringify(state.object, null, 2)))
    : [choices('Kinds', 'objects', state.kinds ?? [], kind, state.counts), objectList(state, kind)]),
};
