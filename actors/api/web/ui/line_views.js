// The views Journal and Logs: lines, the newest first, with a filter and a pause.
import {call} from './api.js';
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

// The stream tells lines as they are logged. Earlier ones are those that the member spoken to has kept.
export const logs = {
  title: 'Logs',
  kinds: ['log'],
  enter(state) {
    const {Name} = model.hello;
    model.log = [];
    load(state, 'earlier', call('GET', 'logs').then(all => all.map(one => ({Name, TimeMs: Date.parse(one.Time), Level: one.Level, Text: one.Message}))));
  },
  draw(state) {
    const firstLive = model.log.find(one => one.Node === model.hello.Node)?.TimeMs ?? Infinity;
    const all = [...(state.earlier ?? []).filter(one => one.TimeMs < firstLive), ...model.log].reverse();
    return lines('Logs', state, all, one => [one.Name, one.Level, withNames(one.Text)], logTable);
  },
};
