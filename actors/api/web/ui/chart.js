// Lines over the last half hour, one for each member, as SVG. Members differ by dashes as well as by colour.
import {h} from './dom.js';
import {answers, model, now} from './model.js';
import {span} from './words.js';

const WIDTH = 600;
const HEIGHT = 100;
const SPANS_MS = [2, 5, 10, 30].map(minutes => minutes * 60000);
const STEPS = 120;
const GAP_MS = 12000; // a member that told nothing for so long has a gap in its line
const STYLES = 5; // .series0 to .series4 in style.css

const styleOf = member => `series${model.members.indexOf(member) % STYLES}`;

// 1, 2 or 5 times a power of ten.
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].find(step => step * power >= value) * power;
}

// The highest point of each step, so that no peak is lost. Steps are fixed in time: the line moves and keeps its shape.
function peaks(points, key, from, stepMs) {
  const out = [];
  for (const one of points) {
    if (one.at < from) continue;
    const step = Math.floor(one.at / stepMs);
    if (out.at(-1)?.step === step) out.at(-1).value = Math.max(out.at(-1).value, one[key]);
    else out.push({step, at: one.at, value: one[key]});
  }
  return out;
}

const roleMoves = () => model.members.flatMap(({points}) => points.filter((one, at) => one.Active && points[at - 1]?.Active === 0));

// `least` is the lowest top of the scale, so that noise stays flat; `unit` makes the top round in that unit.
export function chart({title, key, format, least, unit = 1, members = model.members}) {
  const to = now() - (model.live ? 0 : Date.now() - model.heardMs);
  const oldest = Math.min(to, ...members.map(one => one.points[0]?.at ?? to));
  const spanMs = SPANS_MS.find(ms => ms >= to - oldest) ?? SPANS_MS.at(-1);
  const lines = members.map(one => peaks(one.points, key, to - spanMs, spanMs / STEPS));
  const highest = Math.max(0, ...lines.flat().map(one => one.value));
  const top = roundUp(Math.max(highest, least) / unit) * unit;
  const x = at => Math.min(WIDTH, WIDTH * (1 - (to - at) / spanMs)).toFixed(1);
  const path = line => line.map((one, at) => {
    const joined = at > 0 && one.at - line[at - 1].at < GAP_MS + spanMs / STEPS;
    return `${joined ? 'L' : 'M'}${x(one.at)} ${(HEIGHT * (1 - one.value / top)).toFixed(1)}`;
  }).join('');
  const moves = roleMoves().filter(one => one.at > to - spanMs);
  return h('figure.card.chart',
    h('figcaption', h('h3', title), h('ul.legend', members.map(one => h('li',
      h('svg', {viewBox: '0 0 20 4', 'aria-hidden': 'true'}, h('path', {class: styleOf(one), d: 'M0 2H20'})),
      members.length > 1 && h('span.quiet', one.name), h('b', format(answers(one) ? one.node[key] : null)))))),
    h('div.scale', format(top)),
    h('svg.plot', {viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img',
      'aria-label': `${title}: at most ${format(highest)} in the last ${span(spanMs)}`},
    h('path.grid', {d: `M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}`}),
    h('path.move', {d: moves.map(one => `M${x(one.at)} 0V${HEIGHT}`).join('')}),
    lines.map((line, at) => h('path', {class: styleOf(members[at]), d: path(line)}))),
    h('div.scale', h('span', `${spanMs / 60000} min ago`), moves.length > 0 && h('span', 'vertical line: role change'), h('span', 'now')));
}
