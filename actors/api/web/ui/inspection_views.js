// The inside of an actor, the graph of a member's messages, and the view Waits.
import {h} from './dom.js';
import {model} from './model.js';
import {badge, empty, facts, link, place, problem, section, table} from './parts.js';
import {command} from './stream.js';
import {count, micros, span} from './words.js';

const REFRESH_MS = 1000;
const millis = ms => (ms < 60000 ? micros(ms * 1000) : span(ms));
const waitText = wait => wait.What + (wait.ForMs > 0 ? ` (${millis(wait.ForMs)})` : '');
const figure = (title, key, format = count) => ({title, number: true, cell: one => format(one[key])});

export function stopPolling(state) {
  clearTimeout(state.timer);
  state.polling = null;
}

// Repeats a command of the stream. `state.lines` gets its last response, and `state.earlier` the one before.
export function poll(state, words) {
  stopPolling(state);
  if (!model.hello?.MayControl) return;
  const lines = state.polling = [];
  command(words, line => {
    if (state.polling !== lines) return;
    if (line.Kind !== 'done' && line.Kind !== 'refused') return lines.push(line);
    if (!line.Cut) Object.assign(state, {earlier: state.lines, lines, refusal: line.Why ?? ''});
    state.timer = setTimeout(poll, REFRESH_MS, state, words);
  });
}

function histogram(title, buckets) {
  const most = Math.max(...buckets.map(one => one.Count));
  const bar = one => h('svg.bar', {viewBox: '0 0 100 4', preserveAspectRatio: 'none', 'aria-hidden': 'true'}, h('path', {d: `M0 2h${100 * one.Count / most}`}));
  return section(title, null, table(title, [{title: 'Below', cell: one => micros(one.BelowUs)}, figure('Count', 'Count'),
    {title: 'Share', long: true, cell: bar}], buckets, {none: 'No samples.'}));
}

export function inspection(state) {
  const report = state.lines?.[0];
  if (!report) return problem(state.refusal);
  const unlisted = report.Tasks.reduce((rest, one) => rest - one.Count, report.TaskCount);
  return h('div.view',
    section(report.StateAgeMs < 150 ? 'State' : `Last known state, ${millis(report.StateAgeMs)} old`, null, facts([
      ['purpose', report.Purpose], ['step', `${report.Step || 'none'}, for ${millis(report.StepMs)}`],
      ...report.Waits.map(one => ['waits for', waitText(one)]), ...report.State.map(one => [one.Name, one.Value])])),
    report.Users.length > 0 && section('Users', null, table('Users',
      [{title: 'User', cell: one => one.User}, figure('Requests/s', 'PerSecond'), figure('Under way', 'UnderWay')], report.Users)),
    section('Tasks', null, table('Tasks', [{title: 'Name', cell: one => one.Name}, {title: 'From', cell: one => one.From}, figure('Count', 'Count'),
      figure('Age', 'AgeMs', millis), {title: 'Waits for', long: true, cell: one => waitText(one.Wait)}], report.Tasks, {none: 'No tasks.'}),
    unlisted > 0 && empty(`${count(unlisted)} more are not listed.`)),
    section('Mailbox', null, table('Mailbox', [{title: 'Type', cell: one => one.Type}, {title: 'From', cell: one => one.From},
      figure('Queued', 'Queued'), figure('Total', 'Total')], [...report.Messages].sort((a, b) => b.Queued - a.Queued))),
    h('div.charts', histogram('Waiting times (sampled)', report.WaitingTimes), histogram('Handling times', report.HandlingTimes)));
}

// Messages per second between two different actors, from two inspections of one member.
function ratesOf({lines = [], earlier = []}) {
  const total = (report, from) => report.Messages.reduce((sum, one) => sum + (one.From === from ? one.Total : 0), 0);
  return lines.flatMap(report => {
    const before = earlier.find(one => one.Actor === report.Actor && one.Node === report.Node && one.TimeMs < report.TimeMs);
    return before ? [...new Set(report.Messages.map(one => one.From))].map(from =>
      ({from, to: report.Actor, rate: 1000 * (total(report, from) - total(before, from)) / (report.TimeMs - before.TimeMs)})) : [];
  }).filter(one => one.rate > 0 && one.from !== one.to);
}

// The path of a write comes first, so that its arrows join neighbors.
const ORDER = ['etcd', 'api', 'replay', 'consensus', 'log_writer'];
const LABELLED_EDGES = 10;

function edge({from, to, rate}, places, labelled) {
  const [[x0, y0], [x1, y1]] = [places.get(from), places.get(to)];
  const length = Math.hypot(x1 - x0, y1 - y0);
  const [dx, dy] = [(x1 - x0) / length, (y1 - y0) / length];
  const [mx, my] = [(x0 + x1) / 2, (y0 + y1) / 2];
  // Bent to the center, so that it misses other actors, and to one side, so that the two directions differ.
  const [x, y] = [mx + (500 - mx) / 6 - 14 * dy, my + (300 - my) / 6 + 14 * dx];
  return h('g.edge', {class: labelled && 'busy', 'stroke-width': 0.6 + Math.log10(1 + rate)}, h('title', `${from} to ${to}: ${count(rate)}/s`),
    h('path', {d: `M${x0} ${y0}Q${2 * x - mx} ${2 * y - my} ${x1} ${y1}M${x - 8 * dx - 5 * dy} ${y - 8 * dy + 5 * dx}L${x} ${y}L${x - 8 * dx + 5 * dy} ${y - 8 * dy - 5 * dx}`}),
    labelled && h('text', {x: x - 16 * dy, y: y + 16 * dx}, `${count(rate)}/s`));
}

export function graph(state, member) {
  const reports = state.lines ?? [];
  const present = [...reports.map(one => one.Actor), 'daemon'];
  const names = [...new Set([...ORDER.filter(name => present.includes(name)), ...present])];
  const angle = at => 2 * Math.PI * ((at - names.indexOf('replay')) / names.length - 0.25);
  const places = new Map(names.map((name, at) => [name, [500 + 420 * Math.cos(angle(at)), 300 + 240 * Math.sin(angle(at))]]));
  const rates = ratesOf(state).filter(one => places.has(one.from)).sort((a, b) => b.rate - a.rate);
  const node = name => {
    const report = reports.find(one => one.Actor === name);
    const text = name + (report && report.Status !== 'running' ? ` (${report.Status})` : '');
    const [[x, y], width] = [places.get(name), 8 * text.length + 20];
    return h('g.node', {class: text !== name && 'warning', onclick: () => report && (location.hash = place('actors', member.id, name))},
      h('title', report?.Purpose ?? 'The network, and code outside the actors.'),
      h('rect', {x: x - width / 2, y: y - 14, width, height: 28, rx: 14}), h('text', {x, y}, text));
  };
  return section(`Message rates on ${member.name}`, model.members.filter(one => one !== member).map(one => link(one.name, 'actors', one.id)),
    problem(state.refusal) || (reports.length ? h('svg.graph', {viewBox: '0 0 1000 580', role: 'img',
      'aria-label': `Messages per second: ${rates.slice(0, LABELLED_EDGES).map(one => `${one.from} to ${one.to} ${count(one.rate)}`).join(', ')}`},
    h('g', rates.map((one, at) => edge(one, places, at < LABELLED_EDGES)).reverse()), h('g', names.map(node))) : empty(state.lines ? `${member.name} does not respond.` : 'Loading…')));
}

const chain = ({Waiter, Count, ForMs, Steps}) => section(
  `${Waiter} on ${Steps[0].Name}${ForMs > 0 ? `, for ${millis(ForMs)}` : ''}${Count > 1 ? `, and ${count(Count - 1)} like it` : ''}`, null,
  table('Chain of waits', [{title: 'Actor', cell: one => (one.Member ? link(one.Actor, 'actors', one.Member, one.Actor) : one.Actor)}, {title: 'Member', cell: one => one.Name},
    {title: 'What it does', long: true, cell: one => [one === Steps.at(-1) && [badge('warning', 'cause'), ' '], one.Text]}], Steps));

export const waits = {
  title: 'Waits',
  enter: state => poll(state, {Do: 'why'}),
  leave: stopPolling,
  draw(state) {
    const found = state.lines?.[0];
    const none = !model.hello.MayControl ? 'Only superusers can see waits.' : found ? 'Nothing has been waiting for 100 ms or more.' : 'Loading…';
    return [problem(state.refusal), found?.Chains.length ? found.Chains.map(chain) : section('Waits', null, empty(none)),
      found?.LeftOut > 0 && empty(`${found.LeftOut} further waits are not shown.`)];
  },
};
