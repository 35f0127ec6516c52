// Every member records the events of the whole cluster in its own journal. This drops the repeats, by the same rules as
// tools/console/repeated_events.cpp.

const SAME_FINDING_MS = 10000;

const isChangeRecord = entry => entry.Event === 'active_changed' && entry.Index > 0;

// Nothing if the entry concerns only the member that wrote it.
function eventOf(entry) {
  if (entry.Event === 'active_changed' && entry.Term) return `${entry.Event} ${entry.Term} ${isChangeRecord(entry) ? entry.AtMs : 0}`;
  if (['member_votes', 'member_gone'].includes(entry.Event)) return `${entry.Event} ${entry.Index} ${entry.Text}`;
  return entry.Event.startsWith('finding_') && !entry.Text.startsWith('finding no-quorum ') && entry.Text.split(':')[0];
}

// The newest first, in `entries` and in the result.
export function distinctEvents(entries) {
  const recordedTerms = new Set(entries.filter(isChangeRecord).map(one => one.Term));
  const last = new Map();
  return [...entries].reverse().filter(entry => {
    const event = eventOf(entry);
    if (!event) return true;
    if (entry.Event === 'active_changed' && !isChangeRecord(entry) && recordedTerms.has(entry.Term)) return false;
    const known = last.get(event);
    const expired = entry.Event.startsWith('finding_') && entry.AtMs - known?.atMs > SAME_FINDING_MS;
    if (known && !expired && !known.nodes.has(entry.Node)) {
      known.nodes.add(entry.Node);
      return false;
    }
    last.set(event, {atMs: entry.AtMs, nodes: new Set([entry.Node])});
    return true;
  }).reverse();
}
