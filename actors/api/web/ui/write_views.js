// The view Writes: rates and times, the slowest writes, and one write step by step (#/writes/INDEX).
import {call} from './api.js';
import {chart} from './chart.js';
import {CHARTS} from './cluster_views.js';
import {h} from './dom.js';
import {model, nameOf} from './model.js';
import {empty, facts, link, load, place, problem, section, table} from './parts.js';
import {command} from './stream.js';
import {clock, micros, NONE} from './words.js';

function trace(state, index) {
  const lines = [];
  command({Do: 'trace', ...index ? {Write: Number(index)} : {Slow: true}}, line => {
    if (line.Kind === 'refused') state.error = line.Why;
    else if (line.Kind !== 'done') lines.push(line);
    else if (!line.Cut) Object.assign(state, {error: '', writes: lines.filter(one => one.Kind === 'write'), marks: lines.filter(one => one.Kind === 'mark'),
      requests: lines.filter(one => one.Kind === 'request')});
  });
}

function oneWrite(state, index) {
  if (!state.marks?.length)
    return section(`Write ${index}`, null, problem(state.error) || empty(state.marks ? 'No member has a trace of this write. Members keep only the latest and the slowest writes.' : 'Loading…'));
  const marks = state.marks.map(one => ({...one, at: one.AtUs - (one.ClockOffsetUs ?? 0)})).sort((a, b) => a.at - b.at);
  for (const [at, one] of marks.entries()) one.after = one.at - (marks.slice(0, at).findLast(before => before.Node === one.Node)?.at ?? one.at);
  const [first, whole] = [marks[0].at, Math.max(1, marks.at(-1).at - marks[0].at)];
  const answered = marks.findLastIndex(one => one.Step === 'answered') + 1; // the client did not wait for what came later
  const slowest = marks.slice(0, answered || marks.length).reduce((a, b) => (b.after > a.after ? b : a));
  const write = state.writes.find(one => one.Forwarded) ?? state.writes[0];
  const error = Math.max(0, ...marks.map(one => one.ClockErrorUs ?? 0));
  const bar = one => h('svg.bar', {viewBox: '0 0 100 4', preserveAspectRatio: 'none', 'aria-hidden': 'true'},
    h('path', {class: one === slowest && 'slowest', d: `M${100 * (one.at - one.after - first) / whole} 2h${100 * one.after / whole}`}));
  return section(`Write ${index}`, link('All writes', 'writes'),
    facts([
      write && ['Request', h('code', `${write.Method} ${write.Path}`)], write && ['By', `${write.Principal}, at ${write.Name}`],
      write && ['Took', micros(write.TookUs)], ['Longest wait', `${micros(slowest.after)} until “${slowest.Step}” on ${slowest.Name}`],
      ['Times between members', marks.some(one => one.ClockErrorUs < 0) ? 'clock offset not measured' : `accurate to ${micros(error)}`]]),
    table('Steps', [
      {title: 'Step', cell: one => [one.Step, !!one.Peer && h('span.quiet', ` ${one.Step === 'heard' ? 'from' : 'to'} ${nameOf(one.Peer)}`)]},
      {title: 'Member', cell: one => one.Name},
      {title: 'At', number: true, cell: one => micros(one.at - first)},
      {title: 'Since previous step', number: true, cell: one => (one.after ? micros(one.after) : NONE)},
      {title: 'Timeline', long: true, cell: bar},
    ], marks));
}

const REQUEST_COLUMNS = [
  {title: 'Took', number: true, cell: one => micros(one.TookUs)},
  {title: 'Time', cell: one => clock(one.AtUs / 1000)},
  {title: 'Received by', cell: one => one.Name},
  {title: 'By', cell: one => one.Principal},
  {title: 'Request', long: true, cell: one => h('code', `${one.Method} ${one.Path}`)},
];
const slowestOf = lines => [...lines ?? []].sort((a, b) => b.TookUs - a.TookUs).slice(0, 32);

const slowRequests = state => section('The slowest etcd and boot requests that wrote nothing', null,
  table('Slowest requests', REQUEST_COLUMNS, slowestOf(state.requests)));

function slowWrites(state) {
  const onsubmit = event => {
    event.preventDefault();
    location.hash = place('writes', event.target.elements.index.value);
  };
  const probe = () => load(state, 'probe', call('POST', 'system/console/probe').then(({Index}) => (location.hash = place('writes', Index))));
  return section('The slowest writes of the last hour', [
    h('form.tools', {onsubmit}, h('input', {name: 'index', required: true, pattern: '[0-9]+', inputmode: 'numeric', placeholder: 'Index of a write', 'aria-label': 'Index of a write'}),
      h('button', 'Trace')),
    h('button', {onclick: probe, title: 'Writes an entry that changes nothing, and shows its steps'}, 'Probe'),
    h('button', {onclick: () => trace(state)}, 'Refresh')],
  problem(state.error), table('Slowest writes', [
    {title: 'Index', cell: one => link(one.Index, 'writes', one.Index)},
    ...REQUEST_COLUMNS,
  ], slowestOf(state.writes), {none: state.writes ? 'No client has written in the last hour.' : 'Loading…'}));
}

export const writes = {
  title: 'Writes',
  enter: (state, [index]) => (model.hello.MayControl || index) && trace(state, index),
  draw: (state, [index]) => (index ? oneWrite(state, index)
    : [h('div.charts', ['writes', 'p99', 'p50', 'sync'].map(name => chart(CHARTS[name]))), model.hello.MayControl && slowWrites(state),
      !!state.requests?.length && slowRequests(state)]),
};
