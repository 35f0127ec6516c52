// The view Actors: those of all members, and one of them with its messages (#/actors/MEMBER/ACTOR).
import {h, redraw} from './dom.js';
import {graph, inspection, poll, stopPolling} from './inspection_views.js';
import {answers, memberOf, model, now} from './model.js';
import {badge, empty, facts, filterField, link, memberLink, passes, problem, section, table} from './parts.js';
import {command} from './stream.js';
import {taskButton} from './task_dialog.js';
import {controlActor} from './tasks.js';
import {NONE, clock, count, latency, micros, percent, plural, span} from './words.js';

const TONES = {suspended: 'warning', starting: 'note', restarting: 'warning', failed: 'error', stopped: 'error', away: 'warning'};
const stateBadge = actor => badge(TONES[actor.State] ?? '', actor.State);
const figure = (title, key, format) => ({title, number: true, cell: one => format(one[key]), sort: one => one[key] ?? 0});

function allActors(state) {
  const rows = model.members.filter(answers).flatMap(one => one.actors).filter(one => passes(state, one.Name, one.Actor, one.State));
  return section('Actors', filterField(state, 'Filter actors'), table('Actors', [
    {title: 'Actor', cell: one => link(one.Actor, 'actors', one.Node, one.Actor), sort: one => one.Actor},
    {title: 'Member', cell: one => one.Name, sort: one => `${one.Name} ${one.Actor}`},
    {title: 'State', cell: stateBadge, sort: one => one.State},
    figure('Queue', 'Mailbox', count), figure('Messages/s', 'PerSecond', count), figure('Busy', 'BusyPercent', percent),
    figure('Mean', 'MeanUs', latency), figure('p99', 'P99Us', latency), figure('Wait', 'WaitUs', latency), figure('Restarts', 'Restarts', count),
  ], rows, {order: state.order ??= {by: 'Member'}, none: state.filter ? 'No actor matches the filter.' : 'Loading…'}));
}

function trace(state, member, actor) {
  Object.assign(state, {messages: [], ended: null, error: ''});
  state.tracing = command({Do: 'trace', Actor: actor, Members: [member.id], Filter: state.filter}, line => {
    if (line.Kind === 'message') state.messages.unshift(line);
    if (line.Kind === 'refused') Object.assign(state, {error: line.Why, tracing: 0});
    if (line.Kind === 'traced') Object.assign(state, {ended: line, tracing: 0});
  });
  redraw();
}

const stopTrace = state => state.tracing && command({Do: 'stop', Of: state.tracing});

const messages = (state, member, name) => section('Messages',
  [filterField(state, 'Filter of the next trace'),
    h('button', {onclick: () => (state.tracing ? stopTrace(state) : trace(state, member, name))}, state.tracing ? 'Stop' : 'Trace')],
  problem(state.error),
  state.ended?.LeftOut > 0 && empty(`The trace has ended; ${plural(state.ended.LeftOut, 'message')} omitted.`),
  table('Messages', [
    {title: 'Time', cell: one => `${clock(one.AtUs / 1000)}.${String(Math.floor(one.AtUs / 1000) % 1000).padStart(3, '0')}`},
    {title: 'Type', cell: one => one.Task || one.Word},
    {title: 'From', cell: one => one.Sender || one.From || NONE},
    {title: 'After', cell: one => (one.Awaited ? `${micros(one.AwaitedUs)} for ${one.Awaited}` : NONE)},
    {title: 'Waited', number: true, cell: one => (one.WaitedUs >= 0 ? micros(one.WaitedUs) : NONE)},
    {title: 'Took', number: true, cell: one => micros(one.TookUs)},
  ], state.messages ?? [], {none: 'A trace shows the last messages and those of the next 15 seconds, never their contents.'}));

function oneActor(state, member, name) {
  const actor = member && answers(member) && member.actors.find(one => one.Actor === name);
  if (!actor) return section(name, link('All actors', 'actors'), empty(member?.away ? `${member.name} does not respond.` : 'No member has reported this actor yet.'));
  const verbs = actor.State === 'failed' ? ['Revive'] : [actor.State === 'suspended' ? 'Resume' : 'Suspend', 'Kill'];
  const list = names => names?.join(', ') || NONE;
  return [
    section([name, ' ', stateBadge(actor)], verbs.map(verb => taskButton(verb, () => controlActor(member, name, verb.toLowerCase()))), facts([
      ['Member', memberLink(member)], ['Parent', actor.Parent ? link(actor.Parent, 'actors', member.id, actor.Parent) : NONE],
      ['Queue', `${count(actor.Mailbox)}, peak ${count(actor.High)}`],
      ['Processing', actor.Now ? `${actor.Now}, for ${micros(actor.NowUs)}` : 'idle'],
      ['Messages per second', list(Object.entries(actor.Words ?? {}).map(([word, rate]) => `${word} ${count(rate)}`))],
      ['Uptime', `${span(now() - actor.StartedMs)}, after ${plural(actor.Restarts, 'restart')}`],
      ['Watches', list(actor.Watches)], ['Watched by', list(actor.WatchedBy)],
      ['Last error', actor.LastError || 'none']])),
    model.hello.MayControl && messages(state, member, name),
    inspection(state),
  ];
}

export const actors = {
  title: 'Actors',
  kinds: ['actor'],
  enter: (state, [member, name]) => poll(state, {Do: 'inspect', Actor: name, Members: [member ?? model.hello.Node]}),
  leave(state) {
    stopTrace(state);
    stopPolling(state);
  },
  draw(state, [word, name]) {
    const member = memberOf(word ?? model.hello.Node);
    return name ? oneActor(state, member, name) : [!!member && model.hello.MayControl && graph(state, member), allActors(state)];
  },
};
