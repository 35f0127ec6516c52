// What the page knows of the cluster: the lines of the console's stream (docs/console.schema.json), put together. Kinds and
// keys that it does not know are skipped.

const HISTORY_MS = 30 * 60 * 1000;
const MOST_LINES = 2000; // of the journal, and of the log
const SERIES = ['Writes', 'Reads', 'P50Us', 'P99Us', 'SyncP99Us', 'LoopLateUs', 'CpuPercent', 'Rss', 'DiskFree', 'Behind', 'Active'];
const RANK = {error: 0, warning: 1, note: 2};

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
export const isUp = member => answers(member) || !!reportedRole(member);
export const reportedActive = () => model.members.find(one => reportedRole(one) === 'active');
export const votes = member => !['learner', 'removed'].includes(member.node?.Role);

// How many more voters may fail before writes stop; negative: they have stopped.
export function spare() {
  const voters = activeMember()?.node.Voters || (reportedActive() && 1) || model.members.filter(votes).length;
  const present = model.members.filter(one => answers(one) && votes(one) && one.node.Role !== 'recovering').length;
  const measured = activeMember()?.node.FailureTolerance ?? voters; // only the active member knows who makes progress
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
  const isolated = activeMember() && member !== activeMember() && member.findings.has('no-quorum ');
  const superseded = one => one.Rule === 'duties-lost' && model.members.some(other => other.id === one.Member && answers(other));
  return [...member.findings].filter(([, one]) => !superseded(one) && (!isolated || !['no-quorum', 'member-away'].includes(one.Rule)));
}

// Those that stand, the worst first; what several members tell is one.
export function findings() {
  const all = new Map(model.members.filter(one => !one.away).flatMap(credibleFindings));
  return [...all.values()].sort((a, b) => (RANK[a.Severity] ?? 2) - (RANK[b.Severity] ?? 2) || a.Since - b.Since);
}

// The newest first.
export const journal = () => [...model.journal.values()].sort((a, b) => b.AtMs - a.AtMs || b.Entry - a.Entry);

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
    if (model.journal.size > MOST_LINES * 1.25) model.journal = new Map(journal().slice(0, MOST_LINES).map(one => [`${one.Node} ${one.Entry}`, one]));
    return;
  }
  const member = model.members.find(one => one.id === line.Node);
  if (member && Object.hasOwn(takers, line.Kind)) takers[line.Kind](line, member);
}
