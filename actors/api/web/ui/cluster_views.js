// The views Overview, Members and Address. A view is {title, kinds, enter(state, words), draw(state, words)}: `kinds` are
// watched while it is shown, `words` are the rest of its address, and `state` is its own until that changes.
import {call} from './api.js';
import {chart} from './chart.js';
import {h, redraw} from './dom.js';
import {heardBy, isOutOfReach, linkBetween, linkState} from './links.js';
import {activeMember, allEntries, answers, awayMs, findings, findingsWhere, isUp, journal, lagOf, memberOf, model, nameOf, now, reportedActive, reportedRole, spare} from './model.js';
import {badge, empty, facts, findingList, journalTable, link, memberLink, roleBadge, section, table} from './parts.js';
import {taskButton} from './task_dialog.js';
import * as tasks from './tasks.js';
import {NONE, bytes, count, latency, micros, percent, plural, span} from './words.js';

const SETTINGS_EVERY_MS = 5000;

export const CHARTS = {
  writes: {title: 'Writes per second', key: 'Writes', format: count, least: 10},
  reads: {title: 'Reads per second', key: 'Reads', format: count, least: 10},
  p99: {title: 'Write latency, p99', key: 'P99Us', format: latency, least: 5000},
  p50: {title: 'Write latency, median', key: 'P50Us', format: latency, least: 5000},
  sync: {title: 'Sync latency, p99', key: 'SyncP99Us', format: latency, least: 5000},
  loop: {title: 'Event loop delay', key: 'LoopLateUs', format: micros, least: 5000},
  cpu: {title: 'CPU, of one core', key: 'CpuPercent', format: percent, least: 10},
  memory: {title: 'Memory', key: 'Rss', format: bytes, least: 1, unit: 2 ** 20},
};

// A cell that is a dash while the member does not answer.
export const ofNode = cell => member => (answers(member) ? cell(member.node, member) : NONE);

function disk(node) {
  if (!node.DiskSize) return NONE;
  const used = 100 * (1 - node.DiskFree / node.DiskSize);
  return h('span.gauge', {title: `${bytes(node.DiskFree)} free`}, h('progress', {max: 100, value: Math.round(used), 'aria-hidden': 'true'}), percent(used));
}

const hasBadLink = () => findings().some(one => one.Rule.startsWith('link-'));

// A running member can be retired on its own page, but not while its findings could be mistaken for its failure.
const offersRemoval = (member, ownPage) => (isUp(member) || heardBy(member) ? ownPage && (answers(member) || !!reportedRole(member)) && !hasBadLink() : true);

function memberTasks(member, all) {
  const button = (text, task) => taskButton(text, () => task(member), member.name);
  const [others, there, active] = [model.members.length > 1, answers(member), member === activeMember()];
  return h('div.tools',
    others && active && button('Switch over', tasks.handOver),
    others && there && (all || !active) && (member.node.Draining ? button('End drain', tasks.endDrain) : !member.observer && button('Drain', tasks.drain)),
    there && button('Restart', tasks.restart),
    others && !active && offersRemoval(member, all) && button('Remove', tasks.remove),
    others && active && all && member.url?.replace(/\/$/, '') === location.origin && button('Leave', tasks.leave),
    !others && all && !!model.hello.Cluster && button('Dissolve', tasks.dissolve));
}

function findingBadge(member) {
  const worst = findingsWhere(one => one.Member === member.id && one.Severity !== 'note')[0];
  return worst && badge(worst.Severity, worst.Rule);
}

const apiAddress = member => member.url?.replace(/^https:\/\/|\/$/g, '') || NONE;

const memberTable = more => table('Members', [
  {title: 'Member', cell: memberLink},
  {title: 'Role', cell: member => [roleBadge(member), ' ', !member.away && findingBadge(member)]},
  {title: 'Address', cell: apiAddress},
  ...more,
  {title: 'Up', number: true, cell: member => (reportedRole(member) ? NONE : isOutOfReach(member) ? `heard by ${heardBy(member).name}` : member.away ? `unreachable for ${span(awayMs(member))}` : span(member.node?.Uptime * 1000))},
  ...model.hello.MayControl ? [{title: 'Tasks', tasks: true, cell: member => memberTasks(member, false)}] : [],
], model.members);

const tile = (name, value, note, tone) => h('div.card.tile', {class: tone}, h('dt', name), h('dd', h('b', value), h('span.quiet', note)));

function tiles() {
  const active = activeMember();
  const left = spare();
  const present = model.members.filter(answers);
  const slowest = Math.max(0, ...present.map(one => one.node.P99Us ?? 0));
  const alone = model.members.length === 1;
  return h('dl.tiles',
    tile('Reachable members', `${model.members.filter(isUp).length} of ${model.members.length}`,
      alone ? (model.hello?.LifeCycle === 'removed' ? 'removed from its cluster' : 'standalone') : left < 0 ? 'no quorum' : left ? `failure tolerance ${left}` : 'one more failure stops writes',
      !alone && (left < 0 ? 'error' : !left && 'warning')),
    !active && reportedActive() ? tile('Active member', reportedActive().name,
      reportedRole(reportedActive()) ? 'its older release reports no details' : `unreachable from ${model.hello.Name}`) : tile('Active member', active?.name ?? 'none',
      !active ? 'writes unavailable' : active.node.ActiveSinceMs > 0 ? `for ${span(now() - active.node.ActiveSinceMs)}` : `in term ${active.node.Term}`, !active && 'error'),
    tile('Writes per second', count(active?.node.Writes), `and ${count(present.reduce((sum, one) => sum + (one.node.Reads ?? 0), 0))} reads/s`),
    tile('Write latency, p99', latency(slowest), slowest ? `sync ${latency(active?.node.SyncP99Us)}` : 'no recent writes'));
}

export const overview = {
  title: 'Overview',
  draw: () => [
    findingList(findings().filter(one => one.Rule !== 'default-password')), // which stands above every view
    tiles(),
    section('Members', null, memberTable([
      {title: 'Lag', number: true, cell: ofNode((node, member) => (node.Active ? NONE : count(lagOf(member))))},
      {title: 'Sync p99', number: true, cell: ofNode(node => latency(node.SyncP99Us))},
      {title: 'Disk', number: true, cell: ofNode(disk)},
    ])),
    hasBadLink() && linkMatrix(),
    h('div.charts', chart(CHARTS.writes), chart(CHARTS.p99)),
    section('Recent events', link('Full journal', 'journal'), journalTable(journal().slice(0, 6))),
  ],
};

const LINK_TONES = {up: 'good', lossy: 'warning', 'one-way': 'warning', unknown: ''};

function linkCell(from, to) {
  if (from === to) return NONE;
  const seen = linkBetween(from, to);
  const state = linkState(seen);
  const figures = seen?.RoundTripUs > 0 && `${micros(seen.RoundTripUs)}, ${percent(seen.LossPercent)} loss`;
  return [badge(LINK_TONES[state] ?? 'error', state === 'unknown' && seen ? 'up, loss unknown' : state), h('span.quiet', ` ${figures || seen?.Trouble || ''}`)];
}

function linkMatrix(...more) {
  return section('Links between members', null, table('Links', [
    {title: 'Seen by', cell: one => one.name},
    ...more,
    ...model.members.map(to => ({title: `To ${to.name}`, cell: from => linkCell(from, to)})),
  ], model.members));
}

const clockOffset = node => (node.ClockErrorUs >= 0 && node.Role !== 'leader' ? micros(node.ClockOffsetUs) : NONE);

// The stream has neither. After a failure the last values stay; priorities need a cluster with an active member.
async function loadSettings(state) {
  const get = (name, wanted) => wanted && call('GET', `system/consensus/${name}`).then(value => (state[name] = value), () => {});
  await get('peers', model.live);
  await get('priorities', model.live && !!activeMember() && state.peers?.some(one => one.ConsensusAddr));
  redraw();
}

const rowOf = (rows, member) => rows?.find(one => one.ConsensusID === member.id);
const priorityOf = (state, member) => (member.observer ? NONE : rowOf(state.priorities?.Members, member)?.Priority ?? NONE);

function oneMember(state, member) {
  const node = answers(member) ? member.node : null;
  return [
    findingList(findingsWhere(one => one.Member === member.id)),
    section([member.name, ' ', roleBadge(member)], memberTasks(member, true), facts([
      ['ConsensusID', h('code', member.id)],
      member.url && ['API', member.url],
      ['Consensus address', rowOf(state.peers, member)?.ConsensusAddr || NONE],
      ['Priority', priorityOf(state, member)],
      member.away && [reportedRole(member) ? 'No details' : 'Unreachable', `for ${span(awayMs(member))}: ${member.away.Why}`],
      ...node ? [
        ['Version', node.Version], ['Up', span(node.Uptime * 1000)], ['Raft role', `${node.Role} in term ${node.Term}`],
        ['Log: last, committed, applied', [node.Last, node.Commit, node.Applied].join(', ')],
        ['Disk', `${bytes(node.DiskFree)} free of ${bytes(node.DiskSize)}`], ['Connections', count(node.Connections)],
        ['Clock offset from the leader', clockOffset(node)], node.Illness && ['Ineligible for the active role', node.Illness],
      ] : []])),
    h('div.charts', ['p99', 'sync', 'loop', 'cpu', 'memory', 'reads'].map(name => chart({...CHARTS[name], members: [member]}))),
    section('Member journal', null, journalTable(allEntries().filter(one => one.Node === member.id).slice(0, 20))),
  ];
}

export const members = {
  title: 'Members',
  enter(state) {
    loadSettings(state);
    state.timer ??= setInterval(() => loadSettings(state), SETTINGS_EVERY_MS);
  },
  leave: state => clearInterval(state.timer),
  draw(state, [word]) {
    if (word) return memberOf(word) ? oneMember(state, memberOf(word)) : section('Members', null, empty(`${word} is not a member of this cluster.`));
    return [
      section('Members', !!model.hello.Cluster && taskButton('Add member', tasks.addMember), memberTable([
        {title: 'Priority', number: true, cell: member => priorityOf(state, member)},
        {title: 'Version', cell: ofNode(node => node.Version)},
        {title: 'Applied', number: true, cell: ofNode(node => count(node.Applied))},
        {title: 'CPU', number: true, cell: ofNode(node => percent(node.CpuPercent))},
        {title: 'Memory', number: true, cell: ofNode(node => bytes(node.Rss))},
        {title: 'Clock', number: true, cell: ofNode(clockOffset)},
      ]), !!state.priorities && empty(`A higher priority is preferred at a failover. Failback is ${state.priorities.Failback ? 'on' : 'off'}.`)),
      model.members.length > 1 && linkMatrix({title: 'Consensus address', cell: one => rowOf(state.peers, one)?.ConsensusAddr || NONE}),
      h('div.charts', ['cpu', 'memory', 'sync', 'loop'].map(name => chart(CHARTS[name]))),
    ];
  },
};

const MODES = {
  none: 'There is no virtual IP: this node is not in a cluster.',
  'load-balanced': 'A load balancer owns it and polls /health/active.',
  address: 'The active member puts it on its interface.',
  script: 'A script puts it on the active member.',
};

export const address = {
  title: 'Address',
  kinds: ['vip'],
  draw() {
    const vip = (activeMember() ?? model.members.find(answers))?.vip;
    if (!vip?.VirtAddr) return section('Virtual IP', null, empty(vip ? MODES.none : 'Loading…'));
    const carried = vip.Mode !== 'load-balanced';
    const ofVip = cell => member => (answers(member) && !member.observer && member.vip?.Guard ? cell(member.vip) : NONE);
    return [
      findingList(findingsWhere(one => one.Rule.startsWith('address'))),
      section('Virtual IP', taskButton('Change', () => tasks.changeAddress(vip.VirtAddr), 'the address'), facts([
        ['Address', h('code', vip.Addresses?.map(one => one.Address).join(', ') || vip.VirtAddr)], ['Mode', MODES[vip.Mode] ?? vip.Mode],
        carried && ['Holder', vip.Holder ? nameOf(vip.Holder) : 'none'], carried && ['Epoch', vip.Epoch]])),
      carried && section('On each member', null, table('The address on each member', [
        {title: 'Member', cell: memberLink},
        {title: 'State', cell: ofVip(one => (one.Holding ? badge('accent', 'holds it') : one.Trouble ? badge('warning', 'unfit') : badge('', 'ready')))},
        {title: 'Interface', cell: ofVip(one => [one.VirtInterface, ' ', one.LinkUp ? badge('good', 'up') : badge('error', 'down')])},
        {title: 'Guard', cell: ofVip(one => (one.Guard.Ready ? badge('good', 'ready') : badge('error', one.Guard.Missing || 'not ready')))},
        {title: 'Lease left', number: true, cell: ofVip(one => (one.Holding ? micros(one.LeaseLeftMs * 1000) : NONE))},
        {title: 'Acquired', number: true, cell: ofVip(one => plural(one.Counters.Taken, 'time'))},
        {title: 'Conflicts', number: true, cell: ofVip(({Conflicts: seen}) => (seen.Count ? `${seen.Count}, last with ${seen.Mac}` : 'none'))},
        {title: 'Problem', long: true, cell: ofVip(one => one.Trouble || one.LastError || NONE)},
      ], model.members)),
      section('Recent events', null, journalTable(journal().filter(one => /vip|address|active/.test(one.Event)).slice(0, 12))),
    ];
  },
};
