// The views Journal and Logs: lines, the newest first, with a filter and a pause.
import {request} from './api.js';
import {h, redraw} from './dom.js';
import {journal as entries, model} from './model.js';
import {badge, filterField, journalTable, load, passes, problem, section, table} from './parts.js';
import {clock} from './words.js';

const MOST_SHOWN = 300;

// The lines that pass the filter; during a pause, of those that were there at its beginning.
function lines(title, state, all, texts, draw) {
  const pause = () => {
    state.held = state.held ? null : all;
    redraw();
  };
  const fitting = (state.held ?? all).filter(one => passes(state, ...texts(one)));
  return section(title, [filterField(state, `Filter ${title}`), h('button', {onclick: pause}, state.held ? 'Resume' : 'Pause')],
    problem(state.error), draw(fitting.slice(0, MOST_SHOWN), state.filter ? 'No line matches the filter.' : undefined),
    fitting.length > MOST_SHOWN && h('p.empty', `The newest ${MOST_SHOWN} of ${fitting.length} lines. Use the filter to find older lines.`));
}

export const journal = {
  title: 'Journal',
  draw: state => lines('Journal', state, entries(), one => [one.Name, one.Event, one.Text, one.Principal], journalTable),
};

const LEVELS = {warn: 'warning', warning: 'warning', error: 'error', fatal: 'error', critical: 'error'};

// The log names members by Raft id, which has the same last group of digits as the ConsensusID.
const withNames = text => text.replace(/(?<==)[0-9a-f]{8}(?:-[0-9a-f]{4}){3}(-[0-9a-f]{12})\b/g, (id, end) => {
  const member = model.members.find(one => one.id.endsWith(end));
  return member && member.name !== id ? `${member.name} (${id})` : id;
});

const logTable = (rows, none = 'No line yet.') => table('Log', [
  {title: 'Time', cell: one => clock(one.TimeMs)},
  {title: 'Member', cell: one => one.Name},
  {title: 'Level', cell: one => badge(LEVELS[one.Level] ?? '', one.Level)},
  {title: 'Line', long: true, cell: one => h('samp', withNames(one.Text))},
], rows, {none, lines: true});

// A member that is away, or that an earlier release cannot ask, adds no lines: that release returns its own instead.
async function earlierLines({id, name}) {
  const own = id === model.hello.Node;
  try {
    const {value, headers} = await request('GET', 'logs', {query: {member: !own && id}});
    if (!own && headers.get('X-Holdfast-Answered-By') !== id) return [];
    return value.map(one => ({Node: id, Name: name, TimeMs: Date.parse(one.Time), Level: one.Level, Text: one.Message}));
  } catch (refusal) {
    if (own) throw refusal;
    return [];
  }
}

// The stream has the lines since the view was opened, and each member keeps its last earlier ones.
export const logs = {
  title: 'Logs',
  kinds: ['log'],
  enter(state) {
    model.log = [];
    load(state, 'earlier', Promise.all(model.members.filter(one => !one.away).map(earlierLines)).then(all => all.flat()));
  },
  draw(state) {
    const identity = one => `${one.Node} ${one.TimeMs} ${one.Text}`;
    const live = new Set(model.log.map(identity));
    const all = [...(state.earlier ?? []).filter(one => !live.has(identity(one))), ...model.log].sort((a, b) => a.TimeMs - b.TimeMs).reverse();
    return lines('Logs', state, all, one => [one.Name, one.Level, state.filter && withNames(one.Text)], logTable);
  },
};
