// The links between members, from their own lines and from what other members pass on. The same rules as
// tools/console/reach.cpp.
import {answers, model} from './model.js';

const WORKING = ['up', 'lossy', 'one-way'];

// The current report on a link, if there is one.
export function linkBetween(from, to) {
  if (answers(from)) return from.links.get(to.id);
  return model.members.filter(answers).flatMap(one => one.links.get(from.id)?.PeerLinks ?? []).find(row => row.ConsensusID === to.id);
}

// Releases before 0.6.0 report only whether a link is connected.
export const linkState = link => (!link ? 'unknown' : link.State && link.State !== 'unknown' ? link.State : link.Up ? 'unknown' : 'down');

// A member that receives the messages of `member`, and that responds or is heard in turn.
export function heardBy(member) {
  const reached = model.members.filter(one => one !== member && answers(one));
  for (const from of reached) {
    const heard = model.members.filter(to => !reached.includes(to) && WORKING.includes(linkState(linkBetween(from, to))));
    if (heard.includes(member)) return from;
    reached.push(...heard);
  }
  return undefined;
}

// It does not respond because the connected member has a bad link to it, but another member hears it.
export function isOutOfReach(member) {
  const relay = model.members.find(one => one.id === model.hello?.Node);
  return !!member.away && !!relay && linkState(linkBetween(relay, member)) !== 'up' && !!heardBy(member);
}
