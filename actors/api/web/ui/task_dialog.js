// Carries a task out (tasks.js): says what will happen, asks, sends it, and shows what the journal tells of it.
import {h, redraw, show} from './dom.js';
import {findings, journal, model, now} from './model.js';
import {badge, journalTable, problem, sentence} from './parts.js';

const CHECK_INTERVAL_MS = 2000;
const dialog = document.getElementById('task');
let open = null; // {task, step: ask | sent | done | unknown, sinceMs, sent, error, unsafe, reasons}

const values = () => open.sent ?? Object.fromEntries(new FormData(dialog.querySelector('form') ?? undefined));

export function begin(task) {
  open = {task, step: 'ask'};
  show(dialog, []);
  paintTask(); // makes the fields
  paintTask(); // says what follows from their values
  dialog.showModal();
  if (task.check) keepChecking(open);
}

async function keepChecking(mine) {
  while (open === mine) {
    if (mine.step === 'ask') mine.reasons = await mine.task.check().catch(refusal => [`The cluster could not be asked whether this is safe. ${refusal.message}`]);
    redraw();
    await new Promise(resolve => setTimeout(resolve, CHECK_INTERVAL_MS));
  }
}

export const closeTask = () => dialog.close();

// Absent without the right to it; the member refuses it then, too.
export const taskButton = (text, make, about) => !!model.hello?.MayControl &&
  h('button', {key: text, onclick: () => begin(make()), 'aria-label': about && `${text}: ${about}`, 'aria-haspopup': 'dialog'}, `${text}…`);

async function send(event) {
  event.preventDefault();
  const mine = open;
  if (mine.step !== 'ask') return closeTask();
  const given = values();
  mine.error = (mine.task.typed && given.typed !== mine.task.typed && `Type ${mine.task.typed} to continue.`) || mine.task.wrong?.(given);
  redraw();
  if (mine.error) return;
  Object.assign(mine, {step: 'sent', sent: given, sinceMs: now() - 250});
  try {
    mine.result = await mine.task.run(given, {why: given.why, force: given.force});
    mine.step = 'done';
  } catch (refusal) {
    if (mine.step === 'done') return;
    Object.assign(mine, {error: refusal.message, unsafe: refusal.status === 409}, refusal.outcomeUnknown ? {step: 'unknown'} : {step: 'ask', sent: null});
  }
  redraw();
}

function field({name, label, type, options}) {
  return h('label', label, options
    ? h('select', {name, required: true, onchange: redraw}, options.map(([value, text]) => h('option', {value}, text)))
    : h('input', {name, type, required: true, maxlength: type ? 1024 : 200, autocomplete: type ? 'new-password' : 'off'}));
}

function risks(task, given) {
  const standing = task.own ? [] : findings().filter(one => one.Severity !== 'note' && one.Rule !== 'default-password');
  const all = [...open.reasons ?? [], ...(task.risks?.(given) ?? []).filter(Boolean), ...standing.map(one => `${one.MemberName || 'Cluster'}: ${one.What}`)];
  if (all.length) return h('div.notice.warning', h('div', h('b', 'Warnings'), h('ul', all.map(text => h('li', sentence(text))))));
  if (task.check && !open.reasons) return h('p', badge('note', 'Checking'));
  return !task.own && h('p', badge('good', 'No warnings'));
}

function outcome() {
  const told = journal().filter(one => one.AtMs >= open.sinceMs).slice(0, 8).reverse();
  return [
    open.step === 'sent' && h('p', badge('note', 'In progress')),
    open.step === 'done' && h('p', badge('good', 'Done')),
    open.step === 'done' && !!open.task.command && h('p', 'Run as root on the new host: ', h('code.command', open.task.command(open.result))),
    open.step === 'unknown' && h('p.notice.warning', `The outcome is not known. ${open.error} Check the journal before you try again.`),
    !open.task.own && journalTable(told, 'No journal entry yet.'),
  ];
}

export function paintTask() {
  if (!open) return;
  const {task} = open;
  const given = values();
  if (open.sent && task.done?.(given)) open.step = 'done';
  const asks = open.step === 'ask';
  const fields = [...task.fields ?? [], !task.own && {name: 'why', label: 'Reason, for the journal'},
    task.typed && {name: 'typed', label: `This cannot be undone. Type ${task.typed} to confirm`}];
  show(dialog, [h('form', {onsubmit: send},
    h('h2', {id: 'task-title'}, task.title),
    h('fieldset', {hidden: !asks, disabled: !asks},
      h('p', task.says(given)), risks(task, given), fields.filter(Boolean).map(field), problem(open.error),
      !!(task.forced && open.unsafe) && h('label.check', h('input', {type: 'checkbox', name: 'force', value: 'true'}), 'Proceed anyway')),
    h('div.outcome', {role: 'status'}, !asks && outcome()),
    h('div.tools',
      h('button.primary', {class: asks && task.typed && 'danger'}, asks ? task.verb : 'Close'),
      asks && h('button', {type: 'button', onclick: closeTask}, 'Cancel')))]);
  if (dialog.open && !asks && !dialog.contains(document.activeElement?.closest('.tools, .outcome'))) dialog.querySelector('.primary').focus();
}

dialog.addEventListener('close', () => {
  if (dialog.open) return; // the next task has begun already
  open = null;
  show(dialog, []);
});
