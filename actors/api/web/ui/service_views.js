// The view Services.
import {answers, findings, model} from './model.js';
import {badge, findingList, memberLink, section, sentence, table} from './parts.js';
import {NONE, count} from './words.js';

function serviceState({member, State, Failing}) {
  if (!answers(member)) return badge('', 'unknown');
  return Failing ? badge('error', 'failing') : badge(State === 'running' ? 'good' : '', State);
}

export const services = {
  title: 'Services',
  draw() {
    const rows = model.members.flatMap(member => (member.node?.Services ?? []).map(one => ({...one, member})));
    return [
      findingList(findings().filter(one => one.Rule.startsWith('service-'))),
      section('Services', null, table('Services on each member', [
        {title: 'Service', cell: one => one.Name},
        {title: 'Member', cell: one => memberLink(one.member)},
        {title: 'State', cell: serviceState},
        {title: 'Configuration', number: true, cell: one => one.ConfigRevision || NONE},
        {title: 'Restarts', number: true, cell: one => count(one.Restarts)},
        {title: 'Last error', long: true, cell: one => sentence(one.ConfigError || one.StorageError || one.Error || NONE)},
      ], rows.sort((a, b) => a.Name.localeCompare(b.Name)), {none: 'No member has a file in /etc/holdfast/services.'})),
    ];
  },
};
