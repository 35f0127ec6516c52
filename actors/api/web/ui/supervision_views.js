// The view Supervision: the tree of the whole cluster, and the supervisors' decisions.
import {h} from './dom.js';
import {answers, journal, model} from './model.js';
import {badge, empty, journalTable, memberLink, section, table} from './parts.js';
import {NONE} from './words.js';

const DECISIONS = ['actor_failed', 'actor_stuck', 'role_moved', 'repair', 'repair_ordered'];
const MOST_DECISIONS = 50;
const TONES = {running: '', restarting: 'warning', suspended: 'warning'};

// A member as its own supervisor reports it, or else as another one does.
const supervised = member => [member, ...model.members].filter(answers)
  .flatMap(one => one.actors).flatMap(one => one.Supervision ?? []).find(one => one.ConsensusID === member.id);

const why = part => [part.Reason || NONE, !!part.DaemonRestartRefusal && `; its daemon is not restarted: ${part.DaemonRestartRefusal}`];

function branch({member, facts}, leader) {
  if (!facts) return section(memberLink(member), null, empty('No supervisor reports this member.'));
  const place = facts.Leads ? 'supervises all members' : leader ? `supervised by ${leader.member.name}` : 'supervises itself';
  const running = facts.Parts.filter(part => part.Condition === 'running' && !part.Repairs);
  const troubled = facts.Parts.filter(part => !running.includes(part));
  return section([memberLink(member), ' ', badge(facts.Leads ? 'accent' : '', place)],
    facts.Lacks.length ? badge('error', `cannot: ${facts.Lacks.join(', ')}`) : badge('good', 'can do everything'),
    troubled.length > 0 && table(`Faults of ${member.name}`, [
      {title: 'Part', cell: part => part.Part},
      {title: 'State', cell: part => badge(TONES[part.Condition] ?? 'error', part.Condition)},
      {title: 'Repairs', number: true, cell: part => String(part.Repairs)},
      {title: 'Why', long: true, cell: why},
    ], troubled),
    h('p.empty', `Running: ${running.map(part => part.Part).join(', ') || NONE}`));
}

export const supervision = {
  title: 'Supervision',
  kinds: ['actor'],
  draw() {
    const all = model.members.map(member => ({member, facts: supervised(member)}));
    const leader = all.find(one => one.facts?.Leads);
    const decisions = journal().filter(one => DECISIONS.includes(one.Event)).slice(0, MOST_DECISIONS);
    return [
      ...[leader, ...all.filter(one => one !== leader)].filter(Boolean).map(one => branch(one, leader)),
      section('Decisions', null, journalTable(decisions, 'No supervisor has had to act.')),
    ];
  },
};
