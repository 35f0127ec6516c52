// What the page knows of the cluster: the lines of the console's stream (docs/console.schema.json), put together. Kinds and
// keys that it does not know are skipped.
import {distinctEvents} from './events.js';
import {heardBy, isOutOfReach} from './links.js';

const HISTORY_MS = 30 * 60 * 1000;
const MOST_LINES = 2000; // of the journal, and of the log
const SERIES = ['Writes', 'Reads', 'P50Us', 'P99Us', 'SyncP99Us', 'LoopLateUs', 'CpuPercent', 'Rss', 'DiskFree', 'Behind', 'Active'];
const RANK = {error: 0, warning: 1, note: 2};
const CAUSES = ['slow-disk', 'link-lossy', 'link-down', 'member-stalled']; // first among those of one severity
const REMOVAL_ADVICE = '; if the member is permanently lost';

export const model = {};

export function clearModel() {
  Object.assign(model, {hello: null, members: [], journal: new Map(), log: [], aheadMs: 0, heardMs: 0, live: false, trouble: ''});
}
clearModel();

// By the clock of the member that is spoken to, for the browser's may be wrong.
export const now = () => Date.now() + model.aheadMs;
export const memberOf = word => model.members.find(one => one.id === word) ?? model.members.find(one => one.name === word);
export const nameOf = id => memberOf(id)?.name ?? id;
export const answers = member => !member.away && !!member.node;
export const activeMember = () => model.members.filter(one => answers(one) && one.node.Active).sort((a, b) => b.node.Term - a.node.Term)[0];
// Known from the first sample, before the active member's own has arrived.
export const hasActive = () => model.members.some(one => answers(one) && (one.node.Active || one.node.ActiveID)) || !!reportedActive();
// 'active' or 'passive' for a node of a pair that is up, but whose older release provides no samples.
export const reportedRole = member => member.away?.ReportedRole;
export const isUp = member => answers(member) || !!reportedRole(member) || isOutOfReach(member);

// The active member, if only others can say so.
export function reportedActive() {
  const witness = model.members.filter(one => answers(one) && one.node.ActiveID).sort((a, b) => b.node.Term - a.node.Term)[0];
  return model.members.find(one => reportedRole(one) === 'active' || (!activeMember() && one.id === witness?.node.ActiveID && isOutOfReach(one)));
}
export const votes = member => !['learner', 'removed'].includes(member.node?.Role);

// How many more voters may fail before writes stop; negative: they have stopped.
export function spare() {
  const voters = activeMember()?.node.Voters || (model.members.some(one => reportedRole(one) === 'active') && 1) || model.members.filter(votes).length;
  const present = model.members.filter(one => (answers(one) || isOutOfReach(one)) && votes(one) && one.node?.Role !== 'recovering').length;
  const measured = activeMember() ? activeMember().node.FailureTolerance ?? voters : 0; // only the active member knows who makes progress
  return Math.min(Math.min(present, voters) - (Math.floor(voters / 2) + 1), Math.max(measured, 0));
}

// Entries that the member has not applied. Samples of two members are of different moments, so it takes the leader's word.
export function lagOf(member) {
  return Math.max(activeMember()?.links.get(member.id)?.Behind ?? 0, member.node?.Behind ?? 0);
}

// The line `away` tells only when this stream missed the member. The others may have missed it long before the stream began.
export function awayMs(member) {
  const silences = model.members.filter(answers).map(one => one.links.get(member.id)?.SilentMs ?? 0);
  const found = findings().filter(one => one.Rule === 'member-away' && one.Member === member.id);
  return Math.max(now() - member.away.SinceMs, ...silences, ...found.map(one => now() - one.Since));
}

// A member that is cut off from a working cluster reports that there is no quorum and that the others are unreachable.
function credibleFindings(member) {
  const active = activeMember() ?? reportedActive();
  const isolated = active && member !== active && member.findings.has('no-quorum ');
  const superseded = one => (one.Rule === 'no-active' && active) ||
    (one.Rule === 'duties-lost' && model.members.some(other => other.id === one.Member && answers(other)));
  return [...member.findings].filter(([, one]) => !superseded(one) && (!isolated || !['no-quorum', 'member-away'].includes(one.Rule)));
}

const rankOf = finding => RANK[finding.Severity] ?? 2;

// Releases before 0.6.0 judge by their own links alone, and suggest removing a member that runs.
function checkAbsences(all) {
  for (const [key, one] of all) {
    const subject = one.Rule === 'member-away' && memberOf(one.Member);
    if (!subject || (!answers(subject) && !heardBy(subject))) continue;
    if (heardBy(subject) && [...all.values()].some(other => other.Rule === 'link-down')) all.delete(key);
    else all.set(key, {...one, Remedy: one.Remedy.split(REMOVAL_ADVICE)[0]});
  }
}

// The causes that stand, the worst first, each with its `consequences`; what several members tell is one.
export function findings() {
  const reports = model.members.filter(one => !one.away).flatMap(credibleFindings);
  const all = new Map(reports.sort(([, a], [, b]) => !!a.Cause - !!b.Cause || rankOf(b) - rankOf(a) || b.Since - a.Since));
  checkAbsences(all);
  const causeOf = one => [all.get(`${one.Cause} ${one.CauseMember}`)].find(cause => cause && !cause.Cause);
  return [...all.values()].filter(one => !causeOf(one))
    .sort((a, b) => rankOf(a) - rankOf(b) || CAUSES.includes(b.Rule) - CAUSES.includes(a.Rule) || a.Since - b.Since)
    .map(cause => ({...cause, consequences: [...all.values()].filter(one => causeOf(one) === cause)}));
}

// The causes that `test` selects, themselves or by one of their consequences.
export const findingsWhere = test => findings().filter(one => [one, ...one.consequences].some(test));

// The entries of all members, the newest first.
export const allEntries = () => [...model.journal.values()].sort((a, b) => b.AtMs - a.AtMs || b.Entry - a.Entry);
// The same with each event once.
export const journal = () => distinctEvents(allEntries());

function takeHello(line) {
  model.hello = line;
  model.aheadMs = line.TimeMs - Date.now();
  model.members = line.Members.map(row => Object.assign(
    model.members.find(one => one.id === row.ConsensusID) ??
      {id: row.ConsensusID, points: [], actors: [], links: new Map(), findings: new Map(), coming: []},
    {name: row.Name || row.ConsensusID, url: row.ApiUrl, observer: row.Observer}));
  model.members.sort((a, b) => a.name.localeCompare(b.name, 'en', {numeric: true}));
}

const point = (at, value) => ({at, ...Object.fromEntries(SERIES.map(name => [name, Number(value(name) ?? 0)]))});

// Adds to what is there: the history of a member that was started again is shorter than what the page saw.
function takeHistory(line, member) {
  const length = line.Writes?.length ?? 0;
  const told = Array.from({length}, (_, at) => point(line.LastMs - (length - 1 - at) * line.EveryMs, name => line[name]?.[at]));
  if (length) member.points = [...member.points.filter(one => one.at < told[0].at), ...told, ...member.points.filter(one => one.at > line.LastMs)];
}

function forgetTold(member) {
  member.findings.clear();
  member.coming = [];
}

const takers = {
  node(line, member) {
    Object.assign(member, {node: line, away: null});
    member.points.push(point(line.TimeMs, name => line[name]));
    while (member.points[0].at < line.TimeMs - HISTORY_MS) member.points.shift();
  },
  actor: (line, member) => member.coming.push(line),
  sampled(line, member) {
    if (member.coming.length) member.actors = member.coming.splice(0);
  },
  link: (line, member) => member.links.set(line.Peer, line),
  vip: (line, member) => (member.vip = line.Vip),
  file: (line, member) => (member.files = line.Files),
  history: takeHistory,
  finding(line, member) {
    const key = `${line.Rule} ${line.Member}`;
    if (line.Ended) member.findings.delete(key);
    else member.findings.set(key, line);
  },
  away(line, member) {
    if (!line.Away) return;
    member.away = line;
    forgetTold(member);
  },
  log(line) {
    model.log.push(line);
    if (model.log.length > MOST_LINES) model.log.shift();
  },
};

// A new connection tells anew which findings stand. Who was away stays so until a sample of it comes.
export function beginAnew() {
  for (const member of model.members) forgetTold(member);
}

export function take(line) {
  if (line.Kind === 'hello') return takeHello(line);
  if (line.Kind === 'journal') {
    model.journal.set(`${line.Node} ${line.Entry}`, line);
    if (model.journal.size > MOST_LINES * 1.25) model.journal = new Map(allEntries().slice(0, MOST_LINES).map(one => [`${one.Node} ${one.Entry}`, one]));
    return;
  }
  const member = model.members.find(one => one.id === line.Node);
  if (member && Object.hasOwn(takers, line.Kind)) takers[line.Kind](line, member);
}
