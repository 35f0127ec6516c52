// What an operator can do, as descriptions that task_dialog.js carries out:
//   title, verb     of the dialog and of its button
//   says(values)    what will happen
//   risks(values)   what makes it unsafe now, beside the findings
//   check()         resolves to the cluster's own reasons against it, which are shown among the risks
//   fields          [{name, label, type, options}]; each must be filled in
//   typed           a name that must be typed, where it cannot be undone
//   forced          the member may refuse it as unsafe, and takes it with `force`
//   run(values, query)  sends it; `query` holds the reason
//   command(result) a command to show, made from what run() returned
//   done(values)    true once the stream shows the result, for its answer may be lost when the address moves
import {Refusal, call, logIn, request, segment, session} from './api.js';
import {activeMember, answers, lagOf, memberOf, model, votes} from './model.js';

const SWITCHOVER_MS = 20000;

function successors() {
  const ill = one => Number(!!one.node.Illness || !!one.node.Draining);
  return model.members.filter(one => answers(one) && votes(one) && !one.observer && !one.node.Active)
    .sort((a, b) => ill(a) - ill(b) || lagOf(a) - lagOf(b));
}

const reasonsAgainst = (question, member) => async () => (await call('GET', `system/consensus/${question}`, {query: {node: member.id}})).Reasons;
const nobodyFollows = member => member.node?.Active && !successors().length && 'No other member can take the active role.';

export const handOver = member => ({
  title: `Transfer the active role from ${member.name}`,
  verb: 'Switch over',
  fields: [{name: 'to', label: 'To', options: successors().map(one => [one.id, one.name])}],
  says: ({to}) => `${member.name} gives up the active role and the virtual IP; ${memberOf(to)?.name ?? 'another member'} takes both. Writes pause briefly, and none is lost.`,
  risks({to}) {
    const next = memberOf(to);
    return [nobodyFollows(member), next?.node.Illness && `${next.name} is unhealthy (${next.node.Illness}) and may give up the role.`,
      next?.node.Draining && `${next.name} is being drained.`];
  },
  async run({to}, query) {
    const {headers} = await request('POST', `system/consensus/transfer/${segment(to)}`, {query});
    if (!headers.has('X-Holdfast-Pending')) return;
    // The virtual IP responds before the role moves, so only `done` can report success.
    await new Promise(resolve => setTimeout(resolve, SWITCHOVER_MS));
    throw new Refusal(0, `The switchover was accepted, but ${memberOf(to)?.name ?? 'the successor'} has not become active.`);
  },
  done: ({to}) => activeMember()?.id === to,
});

export const addMember = () => ({
  title: 'Add a member',
  verb: 'Show join command',
  own: true,
  fields: [{name: 'seconds', label: 'Valid for', options: [[3600, '1 hour'], [86400, '1 day'], [604800, '7 days']]}],
  says: () => 'Install Holdfast on the new host and run the join command there as root. Keep the command secret: a host that joins gets all data.',
  run: ({seconds}) => call('POST', 'system/consensus/joinTokens', {body: {Seconds: Number(seconds)}}),
  command: ({Tokens}) => `holdfast ha join ${Tokens[0].Token}`,
});

export const drain = member => ({
  title: `Drain ${member.name}`,
  verb: 'Drain',
  fields: [{name: 'seconds', label: 'For', options: [[3600, '1 hour'], [900, '15 minutes'], [14400, '4 hours'], [86400, '1 day']]}],
  says: () => `${member.name} ${member.node?.Active ? 'transfers the active role and then ' : ''}is not eligible for the role until the drain ends. It still votes and keeps all data.`,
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
  says: () => `${member.name} ${member.node?.Active ? 'transfers the active role, then ' : ''}shuts down cleanly. Its service manager starts the installed version, and it catches up.`,
  check: reasonsAgainst('okToStop', member),
  run: (_, query) => call('POST', 'system/restart', {query: {...query, member: member.id}}),
});

export const remove = member => ({
  title: `Remove ${member.name}`,
  verb: 'Remove',
  typed: member.name,
  says: () => `${member.name} is removed and its certificates are revoked immediately. It keeps its data but stops serving. To rejoin, it must be enrolled again.`,
  risks: () => [model.members.length <= 3 && 'With fewer than three members, any failure stops writes.'],
  check: reasonsAgainst('okToDestroy', member),
  run: (_, query) => call('DELETE', `system/consensus/node/${segment(member.id)}`, {query}),
  done: () => !memberOf(member.id),
});

// It acts on whoever gets the request. A browser may send one twice, so it is not offered at an address that moves.
export const leave = member => ({
  ...remove(member),
  title: `Let ${member.name} leave the cluster`,
  verb: 'Leave',
  says: () => `${member.name} transfers the active role, is removed, and stops serving requests, including this page’s. It keeps its data. To rejoin, it must be enrolled again.`,
  run: (_, query) => call('POST', 'system/consensus/leave', {query}),
});

export const dissolve = member => ({
  title: `Dissolve the cluster ${model.hello.Cluster}`,
  verb: 'Dissolve',
  typed: member.name,
  says: () => `${member.name} becomes a standalone node and keeps all data. The virtual IP is released: clients, and this page, must use ${member.url}.`,
  run: (_, query) => call('POST', 'system/consensus/dissolve', {query}),
});

export const changeAddress = before => ({
  title: 'Change the virtual IP',
  verb: 'Change address',
  fields: [{name: 'address', label: `New address, written like ${before}`}],
  says: () => `If every member can hold the new address, it replaces ${before} immediately, and the cluster gets a certificate for it. Clients of the old address are disconnected, including this page if it was opened there.`,
  run: ({address}, query) => call('POST', 'system/consensus/address', {body: {VirtAddr: address.trim()}, query}),
});

const ACTOR_VERBS = {
  kill: ['Kill', 'is terminated, and its supervisor restarts it. Work in progress is lost or retried.'],
  suspend: ['Suspend', 'handles no message until it is resumed, for a minute at most.'],
  resume: ['Resume', 'continues with its queued messages.'],
  revive: ['Revive', 'is restarted, with the actors that failed with it.'],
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
  fields: [{name: 'password', label: 'New password', type: 'password'}, {name: 'repeated', label: 'Confirm new password', type: 'password'}],
  says: () => `Every token of ${user} is revoked: scripts and other browsers that use one must log in again.`,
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
