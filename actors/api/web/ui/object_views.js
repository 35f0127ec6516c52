// The views Files and Objects. They only read.
import {segment, segments} from './api.js';
import {h, redraw} from './dom.js';
import {answers, findings, model} from './model.js';
import {badge, containing, empty, findingList, link, load, memberLink, pager, place, problem, read, readValue, section, table} from './parts.js';
import {NONE, bytes, clock, count, plural} from './words.js';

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

const treeOf = root => (root === 'isos' ? 'isos' : 'files');

// The browser streams the file to disk itself. It cannot add a header to that request, so it gets a link that is signed for
// this one file and expires after a minute.
async function download(state, path) {
  await read(state, segments(path), {}, 'HEAD').catch(refusal => {
    throw new Error(refusal.status === 404 ? `${path} no longer exists.` : `${path} cannot be downloaded: ${refusal.message}`);
  });
  const signed = await readValue(state, `system/signurl/${segments(path)}`, {ttl: '1m'});
  const anchor = document.createElement('a');
  anchor.href = `..${signed.Path}${state.stale ? '&consistency=local' : ''}`;
  anchor.download = path.split('/').pop();
  anchor.click();
}

function fileTable(state, root, path) {
  const directory = one => one.Name.endsWith('/');
  const get = one => () => load(state, 'download', download(state, [treeOf(root), ...path, one.Name].join('/')));
  return table('Files', [
    {title: 'Name', long: true, cell: one => (directory(one) ? link(one.Name, 'files', root, ...path, one.Name.slice(0, -1)) : one.Name)},
    {title: 'Size', number: true, cell: one => bytes(one.Size)},
    {title: 'Modified', cell: one => (one.ModifiedMs ? clock(one.ModifiedMs) : NONE)},
    {title: 'Tasks', tasks: true, cell: one => !directory(one) && h('button', {onclick: get(one), 'aria-label': `Download: ${one.Name}`}, 'Download')},
  ], state.names.slice(0, MOST_NAMES), {none: 'This directory is empty.'});
}

export const files = {
  title: 'Files',
  kinds: ['file'],
  enter(state, [root = 'files', ...path]) {
    const listed = readValue(state, treeOf(root), {path: path.length && `/${path.join('/')}`, details: 'true'});
    load(state, 'names', listed.then(all => all.map(one => (one.Name ? one : {Name: one})))); // earlier releases list names alone
  },
  draw(state, [root = 'files', ...path]) {
    const ofFiles = cell => member => (answers(member) && member.files?.FreeBytes != null ? cell(member.files) : NONE);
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
        !!state.names && fileTable(state, root, path),
        state.names?.length > MOST_NAMES && empty(`The first ${MOST_NAMES} of ${count(state.names.length)} names.`)),
    ];
  },
};

const keyOf = object => object.Uuid ?? object.Name ?? object.ID ?? object.Id ?? object.Addr;

function loadList(state, kind, offset, filter = state.filter) {
  Object.assign(state, {offset, filter});
  const query = {limit: PAGE, offset, Key: containing(filter)};
  load(state, 'list', read(state, segment(kind), query));
}

// A kind that the user may not list gets no count.
async function loadCounts(state, kinds) {
  const totalOf = kind => read({}, segment(kind), {}, 'HEAD').then(got => got.headers.get('X-DRP-LIST-FILTER-COUNT'), () => null);
  const totals = await Promise.all(kinds.map(totalOf));
  state.counts = Object.fromEntries(kinds.flatMap((kind, at) => (totals[at] === null ? [] : [[kind, Number(totals[at])]])));
  redraw();
}

function objectList(state, kind) {
  const rows = state.list?.value ?? [];
  return section(kind, h('input', {type: 'search', placeholder: 'Filter by key', 'aria-label': 'Filter by key', oninput: event => loadList(state, kind, 0, event.target.value)}),
    problem(state.error), !!state.list && table(kind, [
      {title: 'Key', long: true, cell: one => link(keyOf(one), 'objects', kind, keyOf(one))},
      ...rows.some(one => one.Uuid && one.Name) ? [{title: 'Name', cell: one => one.Name}] : [],
      {title: 'Description', long: true, cell: one => one.Description || NONE},
      {title: 'Content pack', cell: one => one.Bundle || NONE},
    ], rows, {none: `No ${kind}.`}),
    pager(state.list, state.offset, PAGE, offset => loadList(state, kind, offset)));
}

export const objects = {
  title: 'Objects',
  enter(state, [kind = 'machines', key]) {
    // A link from anybody names the kind, and must not lead to any other route.
    load(state, 'kinds', readValue(state, 'objects').then(kinds => {
      if (!kinds.includes(kind)) throw new Error(`There are no objects of the kind ${kind}.`);
      if (key) {
        load(state, 'object', readValue(state, `${segment(kind)}/${segment(key)}`));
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
