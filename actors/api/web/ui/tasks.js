// What an operator can do, as descriptions that task_dialog.js carries out:
//   title, verb     of the dialog and of its button
//   says(values)    what will happen
//   risks(values)   what makes it unsafe now, beside the findings
//   fields          [{name, label, type, options}]; each must be filled in
//   typed           a name that must be typed, where it cannot be undone
//   forced          the member may refuse it as unsafe, and takes it with `force`
//   run(values, query)  sends it; `query` holds the reason
//   done(values)    true once the stream shows the result, for its answer may be lost when the address moves
import {call, logIn, segment, session} from './api.js';
import {activeMember, answers, lagOf, memberOf, model, spare, votes} from './model.js';

function successors() {
  const ill = one => Number(!!one.node.Illness || !!one.node.Draining);
  return model.members.filter(one => answers(one) && votes(one) && !one.observer && !one.node.Active)
    .sort((a, b) => ill(a) - ill(b) || lagOf(a) - lagOf(b));
}

const stopsWrites = member => answers(member) && votes(member) && spare() < 1 && `Without ${member.name} there is no majority: nothing is written while it is gone.`;
const nobodyFollows = member => member.node?.Active && !successors().length && 'No other member can take the active role.';

export const handOver = member => ({
  title: `Hand the active role over from ${member.name}`,
  verb: 'Hand over',
  fields: [{name: 'to', label: 'To', options: successors().map(one => [one.id, one.name])}],
  says: ({to}) => `${member.name} gives up the active role and the virtual address; ${memberOf(to)?.name ?? 'another member'} takes both. Writes wait for a moment, and none is lost.`,
  risks({to}) {
    const next = memberOf(to);
    return [nobodyFollows(member), next?.node.Illness && `${next.name} is not well (${next.node.Illness}) and may pass the role on.`,
      next?.node.Draining && `${next.name} is being drained.`];
  },
  run: ({to}, query) => call('POST', `system/consensus/transfer/${segment(to)}`, {query}),
  done: ({to}) => activeMember()?.id === to,
});

export const drain = member => ({
  title: `Drain ${member.name}`,
  verb: 'Drain',
  fields: [{name: 'seconds', label: 'For', options: [[3600, '1 hour'], [900, '15 minutes'], [14400, '4 hours'], [86400, '1 day']]}],
  says: () => `${member.name} ${member.node?.Active ? 'hands the active role over and then ' : ''}is no candidate for the role until the time is over. It goes on voting and keeps all data.`,
  risks: () => [nobodyFollows(member)],
  run: ({seconds}, query) => call('POST', 'system/drain', {body: {Seconds: Number(seconds)}, query: {...query, member: member.id}}),
  done: () => member.node.Draining,
});

export const endDrain = member => ({
  title: `End the drain of ${member.name}`,
  verb: 'End drain',
  says: () => `${member.name} may become the active member again. The role stays where it is.`,
  run: (_, query) => call('POST', 'system/drain', {body: {Seconds: 0}, query: {...query, member: member.id}}),
});

export const restart = member => ({
  title: `Restart ${member.name}`,
  verb: 'Restart',
  says: () => `${member.name} ${member.node?.Active ? 'hands the active role over, then ' : ''}ends in order. Its service manager starts the program that is installed, and it catches up.`,
  risks: () => [stopsWrites(member)],
  run: (_, query) => call('POST', 'system/restart', {query: {...query, member: member.id}}),
});

export const remove = member => ({
  title: `Remove ${member.name}`,
  verb: 'Remove',
  typed: member.name,
  says: () => `${member.name} is no member any more, and its certificates are refused at once. It keeps its data and serves nothing. To come back it must be enrolled anew.`,
  risks: () => [model.members.length <= 3 && 'With fewer than three members, any failure stops writes.'],
  run: (_, query) => call('DELETE', `system/consensus/node/${segment(member.id)}`, {query}),
  done: () => !memberOf(member.id),
});

// It acts on whoever gets the request. A browser may send one twice, so it is not offered at an address that moves.
export const leave = member => ({
  ...remove(member),
  title: `Let ${member.name} leave the cluster`,
  verb: 'Leave',
  says: () => `${member.name} hands the active role over, is removed, and serves nothing any more, not even facts for this page. It keeps its data. To come back it must be enrolled anew.`,
  run: (_, query) => call('POST', 'system/consensus/leave', {query}),
});

export const dissolve = member => ({
  title: `Dissolve the cluster ${model.hello.Cluster}`,
  verb: 'Dissolve',
  typed: member.name,
  says: () => `${member.name} becomes a node that stands alone and keeps all data. The virtual address goes away: clients, and this page, must use ${member.url}.`,
  run: (_, query) => call('POST', 'system/consensus/dissolve', {query}),
});

export const changeAddress = before => ({
  title: 'Change the virtual address',
  verb: 'Change address',
  fields: [{name: 'address', label: `New address, written like ${before}`}],
  says: () => `If every member can carry the new address, it takes the place of ${before} at once, and the cluster gets a certificate for it. Clients that use the old one lose the cluster; so does this page, if it was opened there.`,
  run: ({address}, query) => call('POST', 'system/consensus/address', {body: {VirtAddr: address.trim()}, query}),
});

const ACTOR_VERBS = {
  kill: ['Kill', 'ends at once, and its supervisor starts it again. What it was doing is lost or done again.'],
  suspend: ['Suspend', 'handles no message until it is resumed, for a minute at most.'],
  resume: ['Resume', 'goes on with the messages that wait.'],
  revive: ['Revive', 'is started again, with the actors that failed with it.'],
};

export const controlActor = (member, actor, verb) => ({
  title: `${ACTOR_VERBS[verb][0]} ${actor} on ${member.name}`,
  verb: ACTOR_VERBS[verb][0],
  forced: verb === 'kill' || verb === 'suspend',
  says: () => `The actor ${actor} ${ACTOR_VERBS[verb][1]}`,
  risks: () => (verb === 'kill' || verb === 'suspend'
    ? [member.node?.Active && `${member.name} is the active member: requests may wait or fail, and the role may move.`, nobodyFollows(member)] : []),
  run: (_, query) => call('POST', `system/actors/${segment(actor)}/${verb}`, {query: {...query, member: member.id}}),
});

// The stream would end with the old token, so `stream.stop()` and `stream.start()` are called around the change.
export const changePassword = (user, stream) => ({
  title: `Change the password of ${user}`,
  verb: 'Change password',
  own: true, // no matter of the cluster: no reason, findings or journal
  fields: [{name: 'password', label: 'New password', type: 'password'}, {name: 'repeated', label: 'New password, once more', type: 'password'}],
  says: () => `Every token of ${user} ends: scripts and other browsers that use one must log in again.`,
  wrong: ({password, repeated}) => password !== repeated && 'The two passwords differ.',
  async run({password}) {
    stream.stop();
    try {
      await call('PUT', `users/${segment(user)}/password`, {body: {Password: password}});
      if (user === session.user) await logIn(user, password);
    } finally {
      stream.start();
    }
  },
});
