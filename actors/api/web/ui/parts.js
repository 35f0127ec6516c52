// What the views are made of.
import {request} from './api.js';
import {h, redraw} from './dom.js';
import {isOutOfReach} from './links.js';
import {answers, hasActive, model, nameOf, now, reportedActive, reportedRole} from './model.js';
import {clock, count, span} from './words.js';

const SIGNS = {good: '✓', warning: '!', error: '✕', note: 'i'};

// A state by sign and word as well as by colour. `tone`: good, warning, error, note, accent, or none.
export const badge = (tone, text) => h('span.badge', {class: tone}, SIGNS[tone] && h('span', {'aria-hidden': 'true'}, SIGNS[tone]), text);

// The address of a view: place('actors', 'server-1', 'replay').
export const place = (...words) => `#/${words.map(encodeURIComponent).join('/')}`;
export const link = (text, ...words) => h('a', {href: place(...words)}, text);
export const memberLink = member => link(member.name, 'members', member.id);

// `commands` in a sentence of the daemon become code.
export const sentence = text => String(text).split('`').map((part, at) => (at % 2 ? h('code', part) : part));

export const section = (title, tools, ...content) => h('section.card', h('header', h('h2', title), tools && h('div.tools', tools)), content);
export const empty = text => h('p.empty', text);
export const problem = text => !!text && h('p.notice.error', {role: 'alert'}, sentence(text));
export const facts = rows => h('dl.facts', rows.filter(Boolean).map(([name, value]) => h('div', h('dt', name), h('dd', value))));

// A column is {title, cell(row), number, long, sort(row)}; the first one names the row. `order` ({by, down}) is the view's
// to keep, and makes the columns that have `sort` sortable. On a narrow screen each row becomes a block.
export function table(label, columns, rows, {order, none = 'Nothing.', lines} = {}) {
  if (!rows.length) return empty(none);
  const by = columns.find(one => one.title === order?.by);
  if (by) rows = [...rows].sort((a, b) => (by.number ? by.sort(a) - by.sort(b) : by.sort(a).localeCompare(by.sort(b))) * (order.down ? -1 : 1));
  const classOf = column => (column.number ? 'number' : column.long ? 'long' : column.tasks && 'tasks');
  const sortBy = column => () => {
    Object.assign(order, {by: column.title, down: column === by ? !order.down : !!column.number});
    redraw();
  };
  const head = column => h('th', {scope: 'col', class: classOf(column), 'aria-sort': column === by && (order.down ? 'descending' : 'ascending')},
    order && column.sort ? h('button', {onclick: sortBy(column)}, column.title) : column.title);
  const cell = (row, column, at) => h(at ? 'td' : 'th', {scope: !at && 'row', class: classOf(column), 'data-title': column.title}, [column.cell(row)]);
  return h('div.scrolls', h('table', {'aria-label': label, class: lines && 'lines'},
    h('thead', h('tr', columns.map(head))),
    h('tbody', rows.map(row => h('tr', columns.map((column, at) => cell(row, column, at)))))));
}

// A field whose text is kept in `state.filter`.
export function filterField(state, label) {
  const oninput = event => {
    state.filter = event.target.value;
    redraw();
  };
  return h('input', {type: 'search', placeholder: 'Filter', 'aria-label': label, oninput});
}

// True when each word of the filter stands in one of the texts.
export function passes(state, ...texts) {
  const all = texts.join(' ').toLowerCase();
  return (state.filter ?? '').toLowerCase().split(/\s+/).every(word => all.includes(word));
}

// A list filter that matches values which contain `text`, in any case. An empty text gives no filter.
export const containing = text => text && `Re((?i)${text.replace(/[^\w\s-]/gu, sign => `\\x{${sign.codePointAt(0).toString(16)}}`)})`;

// The buttons below one page of a list. `list` is the response, and `turnTo(offset)` loads another page.
export function pager(list, offset, size, turnTo) {
  const total = Number(list?.headers.get('X-DRP-LIST-FILTER-COUNT') ?? 0);
  const turn = (text, to) => h('button', {disabled: to < 0 || to >= total, onclick: () => turnTo(to)}, text);
  return total > size && h('footer.tools', turn('Previous', offset - size), turn('Next', offset + size),
    h('span.quiet', `${offset + 1} to ${offset + list.value.length} of ${count(total)}`));
}

export function roleBadge(member) {
  if (reportedRole(member)) return badge(reportedRole(member) === 'active' ? 'accent' : '', reportedRole(member));
  if (isOutOfReach(member)) return badge('warning', `${member === reportedActive() ? 'active' : 'up'}, unreachable from here`);
  if (member.away) return badge('error', 'unreachable');
  if (!answers(member)) return badge('', 'asked');
  if (member.node.Active) return badge('accent', 'active');
  if (['learner', 'recovering', 'removed', 'unknown'].includes(member.node.Role)) return badge('warning', member.node.Role);
  return badge(member.node.Draining ? 'note' : '', member.observer ? 'observer' : member.node.Draining ? 'draining' : 'passive');
}

function findingText(one) {
  const subject = one.Member ? one.MemberName || nameOf(one.Member) : 'Cluster';
  const named = one.What.startsWith(`${subject} `);
  return [h('b', subject, named ? '' : ': '), sentence(named ? one.What.slice(subject.length) : one.What)];
}

export const findingList = all => h('ul.findings', all.map(one => h('li.notice', {class: one.Severity},
  badge(one.Severity, one.Severity),
  h('div',
    h('p', findingText(one)),
    (one.consequences ?? []).map(result => h('p.quiet', 'As a result, ', findingText(result), ` (${result.Rule})`)),
    !!one.Remedy && h('p', h('b', 'Remedy: '), sentence(one.Remedy)),
    h('p.quiet', `${one.Rule}, for ${span(now() - one.Since)}`)))));

export const journalTable = (entries, none = 'Nothing has happened yet.') => table('Journal', [
  {title: 'Time', cell: one => clock(one.AtMs)},
  {title: 'Member', cell: one => one.Name},
  {title: 'What happened', long: true, cell: one => [sentence(one.Text), !!one.Principal && !one.Text.includes(one.Principal) && h('span.quiet', ` by ${one.Principal}`)]},
], entries, {none, lines: true});

// Puts what `promise` brings into `state[name]`, or its refusal into `state.error`. The last one that was begun counts.
export async function load(state, name, promise) {
  state[`${name}Awaited`] = promise;
  const outcome = await promise.then(value => ({[name]: value, error: ''}), refusal => ({error: refusal.message}));
  if (state[`${name}Awaited`] === promise) Object.assign(state, outcome);
  redraw();
}

// Reads current data, or else the connected member's own copy, which sets `state.stale`. Returns {value, headers}.
export async function read(state, path, query, method = 'GET', readBody = undefined) {
  try {
    if (hasActive()) {
      const response = await request(method, path, {query, readBody});
      state.stale = false;
      return response;
    }
  } catch (refusal) {
    if (refusal.status !== 503 && !refusal.outcomeUnknown) throw refusal;
  }
  const response = await request(method, path, {query: {...query, consistency: 'local'}, readBody});
  state.stale = true;
  return response;
}

export const readValue = async (...words) => (await read(...words)).value;

export const staleNotice = state => !!state.stale && h('p.notice.warning', {role: 'status'},
  h('span', h('b', 'Possibly stale. '), `This is the copy on ${model.hello.Name}, which no active member has confirmed.`));
