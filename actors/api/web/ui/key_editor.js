// Creates, changes and deletes a key. Every write is conditional on the revision that the user has seen.
//
// `state.draft` outlives reconnections and refusals:
//   base      the key as it was when the form opened; null: it must not exist
//   conflict  {key} after a failed revision check, with the key as it is now, or null if it is gone
//   name, value, encoding, ttl, sealed   the fields
import {call, segments} from './api.js';
import {announce, h, redraw} from './dom.js';
import {empty, problem, readValue} from './parts.js';
import {bytes} from './words.js';

const fromBase64 = text => Uint8Array.from(atob(text), letter => letter.charCodeAt(0));
const toBase64 = raw => btoa(Array.from(raw, byte => String.fromCharCode(byte)).join(''));

// Null unless the bytes are UTF-8.
function asText(base64) {
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(fromBase64(base64));
  } catch {
    return null;
  }
}

// A textarea turns every line end into LF, so only a value with one kind of line end can be edited as text.
const ENCODINGS = {
  text: {
    label: 'Text',
    encode: value => toBase64(new TextEncoder().encode(value)),
    decode: base64 => editable(asText(base64)),
  },
  crlf: {
    label: 'Text with CRLF line ends',
    encode: value => ENCODINGS.text.encode(value.replaceAll('\n', '\r\n')),
    decode: base64 => (/(^|[^\r])\n/.test(asText(base64) ?? '\n') ? null : editable(asText(base64).replaceAll('\r\n', '\n'))),
  },
  base64: {
    label: 'Base64',
    encode(value) {
      try {
        return btoa(atob(value));
      } catch {
        throw new Error('The value is not valid Base64.');
      }
    },
    decode: base64 => base64,
  },
};
const editable = text => (text === null || /[\0-\x08\x0b-\x1f\x7f]/.test(text) ? null : text);

const shownValues = new WeakMap(); // key → description; the page is painted several times a second

export function valueOf(key) {
  if (key.Value == null) return empty(key.Sealed ? 'The value is sealed.' : 'You have no permission to read the value.');
  if (!shownValues.has(key)) {
    const text = asText(key.Value);
    shownValues.set(key, text === null ? empty(`${bytes(fromBase64(key.Value).length)} of binary data.`) : h('pre', text));
  }
  return shownValues.get(key);
}

export async function fetchKey(state, name) {
  const page = await readValue(state, 'kv', {prefix: name});
  return page.Keys.find(one => one.Key === name) ?? null;
}

const ttlOf = key => (!key?.TtlMs ? '' : key.TtlMs % 1000 ? `${key.TtlMs}ms` : `${key.TtlMs / 1000}s`);

function open(state, draft) {
  state.draft = draft;
  redraw();
  requestAnimationFrame(() => document.querySelector('.editor :is(input, textarea, button)')?.focus());
}

export function beginEdit(state, base, name = '') {
  const stored = base?.Value ?? '';
  const encoding = Object.keys(ENCODINGS).find(one => ENCODINGS[one].decode(stored) !== null);
  open(state, {base, name, encoding, value: ENCODINGS[encoding].decode(stored), ttl: ttlOf(base), sealed: !!base?.Sealed});
}

export const beginDelete = (state, base, name) => open(state, {base, name, deletes: true});

function write(draft, over) {
  const Revision = over?.Revision ?? 0;
  // A transaction would need the permission to update.
  if (draft.deletes) return call('DELETE', `kv/${segments(draft.name)}`, {conditions: {'If-Match': `"${Revision}"`}});
  const change = {Key: draft.name, Value: ENCODINGS[draft.encoding].encode(draft.value), Sealed: draft.sealed, Ttl: draft.ttl.trim() || undefined};
  return call('POST', 'kv', {body: {Conditions: [{Key: draft.name, Revision}], Changes: [change]}});
}

async function noteConflict(state, draft) {
  const key = await fetchKey(state, draft.name);
  // A lifetime that the user has left alone follows the key.
  if (key && draft.ttl === ttlOf(draft.conflict?.key ?? draft.base)) draft.ttl = ttlOf(key);
  draft.conflict = {key};
}

async function save(state, over, done) {
  const {draft} = state;
  if (draft.busy) return;
  Object.assign(draft, {busy: true, error: ''});
  redraw();
  try {
    await write(draft, over);
    await done(draft.name);
    state.draft = null;
    announce(`${draft.name} was ${draft.deletes ? 'deleted' : 'saved'}.`);
  } catch (refusal) {
    if (refusal.status === 412) await noteConflict(state, draft).catch(() => (draft.error = refusal.message));
    else if (refusal.outcomeUnknown) draft.error = `The outcome is not known. ${refusal.message} It is safe to try again: the revision is checked.`;
    else draft.error = refusal.message;
  }
  draft.busy = false;
  redraw();
}

function changeEncoding(draft, select) {
  try {
    const value = ENCODINGS[select.value].decode(ENCODINGS[draft.encoding].encode(draft.value));
    const betweenTexts = ![select.value, draft.encoding].includes('base64');
    if (value === null && !betweenTexts) throw new Error('The value cannot be edited in that form without changing it.');
    Object.assign(draft, {encoding: select.value, error: ''}, !betweenTexts && {value});
  } catch (error) {
    draft.error = error.message;
    select.value = draft.encoding;
  }
  redraw();
}

function fields(draft) {
  const {base} = draft;
  const keep = name => event => {
    draft[name] = event.target.type === 'checkbox' ? event.target.checked : event.target.value;
    if (name === 'name') draft.conflict = null;
    redraw();
  };
  const hidden = !!base && base.Value == null;
  return [
    !base && h('label', 'Name', h('input', {required: true, value: draft.name, autocomplete: 'off', oninput: keep('name')})),
    h('label', hidden ? 'New value, which replaces the hidden one' : 'Value',
      h('textarea', {key: draft.encoding, rows: 10, required: hidden, spellcheck: 'false', autocomplete: 'off', oninput: keep('value')}, draft.value)),
    h('label', 'Edit as', h('select', {onchange: event => changeEncoding(draft, event.target)},
      Object.entries(ENCODINGS).map(([value, {label}]) => h('option', {value, selected: value === draft.encoding}, label)))),
    h('label', 'Lifetime, such as 30s or 12h; empty for a permanent key',
      h('input', {value: draft.ttl, autocomplete: 'off', oninput: keep('ttl')})),
    h('label.check', h('input', {type: 'checkbox', checked: draft.sealed, disabled: !!base?.Sealed, onchange: keep('sealed')}), 'Sealed'),
  ];
}

function conflictNotice({base, conflict: {key}}) {
  const what = !key ? 'This key was deleted or has expired.'
    : `This key ${base ? 'was changed in the meantime' : 'exists already'}. It is at revision ${key.Revision}, with this value:`;
  return h('div.notice.warning', {role: 'alert'}, h('div', h('p', h('b', 'Nothing was changed. '), what), !!key && valueOf(key)));
}

function lifetimeWarning({deletes}) {
  return h('p.notice.warning', `This key has a lifetime. If a program holds it, as with a lock, that program loses it ${deletes
    ? 'without notice, and another may take it at once' : 'at its next renewal. Saving starts the lifetime again'}.`);
}

// The form, or false without a draft. `done(name)` is called after a write.
export function editor(state, done) {
  const {draft} = state;
  if (!draft) return false;
  const {conflict, deletes} = draft;
  const current = conflict ? conflict.key : draft.base;
  const onsubmit = event => {
    event.preventDefault();
    // Enter in a field must not overwrite: that takes the other button.
    if (!conflict || event.submitter?.name === 'overwrite') save(state, current, done);
  };
  const cancel = () => {
    state.draft = null;
    if (draft.base) done(draft.name);
    redraw();
  };
  const overwrite = current ? `${deletes ? 'Delete' : 'Overwrite'} revision ${current.Revision}` : !deletes && 'Create it again';
  return h('form.editor', {onsubmit},
    deletes ? h('p', `Delete ${draft.name}? This cannot be undone.`) : fields(draft),
    !!current?.TtlMs && lifetimeWarning(draft), !!conflict && conflictNotice(draft), problem(draft.error),
    h('div.tools',
      h('button', {class: conflict ? '' : deletes ? 'primary danger' : 'primary', disabled: !!conflict}, deletes ? 'Delete key' : 'Save'),
      h('button', {type: 'button', onclick: cancel}, 'Cancel'),
      !!conflict && overwrite && h('button.primary.danger', {name: 'overwrite'}, overwrite)));
}
