// The view Machines: the list, one machine, and one job with its log. It only reads, and polls for what is on the screen.
import {h, redraw} from './dom.js';
import {KEPT_BYTES, readLog} from './job_log.js';
import {isBusy, isDirective, progressOf} from './machine_progress.js';
import {model, now} from './model.js';
import {badge, containing, empty, facts, link, pager, problem, read, readValue, section, table} from './parts.js';
import {NONE, bytes, clock, span} from './words.js';

const PAGE = 50;
const RECENT_JOBS = 20;
const POLL_MS = 1000;
const ENDED_POLL_MS = 5000; // an agent writes its last lines after it has ended the job
const SEARCH_MS = 10000; // a name filter reads every machine, so it is repeated less often
const TYPING_MS = 250;
const SLIM = {slim: 'Params'};
const JOB_TONES = {created: 'accent', running: 'accent', incomplete: 'warning', failed: 'error', finished: 'good'};

// Identifiers come from links and from machines, and must not lead to any other route.
const isUuid = word => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(word) && /[^0-]/.test(word);
const anyOf = uuids => `In(${uuids.join(',')})`;

function stopPolling(state) {
  clearTimeout(state.timer);
  state.poll = null;
}

// Merges each result of `fetchChanges` into the state; its `pauseMs` is the time until the next call. It works on a copy of the state,
// so a request that outlives a failover changes nothing. While the stream is down nothing is requested; main.js then enters the view again.
function startPolling(state, fetchChanges, delayMs = 0) {
  stopPolling(state);
  const poll = (state.poll = async () => {
    if (!model.live) return;
    const copy = {...state};
    const changes = await fetchChanges(copy).catch(refusal => ({error: refusal.message, final: refusal.notAllowed, pauseMs: 2 * POLL_MS}));
    if (state.poll !== poll) return;
    const box = document.querySelector('.log');
    const atEnd = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 20;
    const grown = changes.log && changes.log !== state.log;
    Object.assign(state, {error: '', stale: copy.stale, missingJob: copy.missingJob}, changes);
    redraw();
    if (grown && atEnd) requestAnimationFrame(() => document.querySelector('.log')?.scrollTo(0, 1e9));
    if (!changes.final) state.timer = setTimeout(poll, changes.pauseMs ?? POLL_MS);
  });
  state.timer = setTimeout(poll, delayMs);
}

const byUuid = jobs => new Map(jobs.map(job => [job.Uuid, job]));
const nullIf = (...statuses) => refusal => {
  if (!statuses.includes(refusal.status)) throw refusal;
  return null;
};

async function fetchPage(state) {
  const {offset, filter} = state;
  const beganMs = Date.now();
  const query = {...SLIM, sort: 'Name'};
  const shown = state.list?.value.map(one => one.Uuid);
  let {list, searchedMs} = state;
  if (filter && Date.now() - searchedMs < SEARCH_MS) {
    if (shown.length) list = {...list, value: await readValue(state, 'machines', {...query, Uuid: anyOf(shown)})};
  } else {
    list = await read(state, 'machines', {...query, limit: PAGE, offset, Name: containing(filter)});
    searchedMs = Date.now();
    if (offset > 0 && !list.value.length) return {offset: 0, searchedMs: 0, pauseMs: 0}; // the page's machines were deleted
  }
  const current = list.value.map(one => one.CurrentJob).filter(isUuid);
  const jobs = byUuid(current.length ? await readValue(state, 'jobs', {Uuid: anyOf(current)}) : []);
  // For a user who sees only some objects, the server checks every one. Slow responses therefore lengthen the pause.
  return {list, listOffset: offset, searchedMs, jobs, pauseMs: Math.min(Math.max(POLL_MS, 10 * (Date.now() - beganMs)), SEARCH_MS)};
}

function showPage(state, offset, filter, delayMs) {
  Object.assign(state, {offset, filter, searchedMs: 0});
  startPolling(state, fetchPage, delayMs);
}

// Follows each job's link to its predecessor, because a filter by machine would read every job on the server.
async function recentJobs(state, machine) {
  const found = new Map();
  for (let uuid = machine.CurrentJob; isUuid(uuid) && found.size < RECENT_JOBS && !found.has(uuid) && uuid !== state.missingJob;) {
    const known = state.jobs?.get(uuid);
    const job = known && !known.Current && !isBusy(known) ? known : await readValue(state, `jobs/${uuid}`).catch(nullIf(404));
    if (!job && found.size && !state.stale) state.missingJob = uuid;
    if (job?.Machine !== machine.Uuid) break;
    found.set(uuid, job);
    uuid = job.Previous;
  }
  return found;
}

// The machine is shown also to a user who may not read its jobs.
async function fetchMachine(state, uuid) {
  const machine = await readValue(state, `machines/${uuid}`, SLIM);
  try {
    return {machine, jobs: state.jobsRefused ? null : await recentJobs(state, machine)};
  } catch (refusal) {
    if (refusal.status !== 403) throw refusal;
    return {machine, jobs: null, jobsRefused: refusal.message};
  }
}

// The job is shown also if its machine is deleted or unreadable.
async function fetchJob(state, uuid) {
  const job = await readValue(state, `jobs/${uuid}`);
  const log = state.paused && state.log ? state.log : await readLog(state, uuid, state.log);
  const readable = state.machine !== null && isUuid(job.Machine);
  const machine = readable ? await readValue(state, `machines/${job.Machine}`, SLIM).catch(nullIf(403, 404)) : null;
  const pauseMs = Math.max(job.EndTime.startsWith('0001') ? POLL_MS : ENDED_POLL_MS, log.whole ? POLL_MS * log.size / KEPT_BYTES : 0);
  return {job, log, machine, pauseMs};
}

const withProgress = (state, machine) => ({machine, ...progressOf(machine, state.jobs?.get(machine.CurrentJob))});
const gauge = ({done, total}) => (total ? h('span.gauge', h('progress', {max: total, value: done, 'aria-hidden': 'true'}), `${done} of ${total}`) : NONE);
const jobBadge = job => badge(JOB_TONES[job.State] ?? '', job.State);
const timeOf = text => (text.startsWith('0001') ? null : Date.parse(text));
const started = job => (timeOf(job.StartTime) ? clock(timeOf(job.StartTime)) : NONE);
const duration = job => (timeOf(job.StartTime) ? span((timeOf(job.EndTime) ?? now()) - timeOf(job.StartTime)) : NONE);

// Leads to the log while the task runs, and after it has failed.
function currentTask({machine, current, state: [, word]}) {
  const name = machine.Tasks[current] ?? NONE;
  return word === 'running' || word === 'failed' ? link(name, 'machines', machine.Uuid, machine.CurrentJob) : name;
}

function machineList(state) {
  const oninput = event => showPage(state, 0, event.target.value.trim(), TYPING_MS);
  return section('Machines', h('input', {type: 'search', placeholder: 'Filter by name', 'aria-label': 'Filter by name', oninput}),
    problem(state.error),
    !!state.list && table('Machines', [
      {title: 'Name', long: true, cell: row => link(row.machine.Name, 'machines', row.machine.Uuid)},
      {title: 'Workflow', cell: row => row.machine.Workflow || NONE},
      {title: 'Stage', cell: row => row.machine.Stage || NONE},
      {title: 'State', cell: row => badge(...row.state)},
      {title: 'Current task', long: true, cell: currentTask},
      {title: 'Tasks done', cell: gauge},
    ], state.list.value.map(one => withProgress(state, one)), {none: state.filter ? 'No machine matches the filter.' : 'No machines.'}),
    pager(state.list, state.listOffset, PAGE, offset => showPage(state, offset, state.filter)));
}

function taskTable({machine, current, state}) {
  let [stage, number] = ['', 0];
  const rows = machine.Tasks.flatMap((name, at) => {
    if (name.startsWith('stage:')) stage = name.slice('stage:'.length);
    return isDirective(name) ? [] : [{name, at, stage, number: ++number}];
  });
  const stateOf = ({at}) => (at === current ? state : current < 0 || at < current ? ['good', 'done'] : ['', 'pending']);
  return table('Tasks', [
    {title: 'Task', long: true, cell: row => `${row.number}. ${row.name}`},
    {title: 'Stage', cell: row => row.stage || NONE},
    {title: 'State', cell: row => badge(...stateOf(row))},
  ], rows, {none: 'This machine has no tasks.'});
}

// What the server last reported. A disk is written as its size, `data` or `empty`, and its name.
function hardware(machine) {
  const reported = key => machine.Meta?.[`holdfast/${key}`] ?? '';
  const disks = reported('disks').split('; ').filter(Boolean).map(entry => entry.split(' '));
  return section('Hardware', null,
    facts([['Serial number', reported('serial') || NONE], ['System UUID', reported('system-uuid') || NONE],
      ['Ports', reported('ports') || machine.HardwareAddrs?.join(' ') || NONE], ['Installation', reported('installation') || NONE]]),
    table('Disks', [
      {title: 'Disk', long: true, cell: disk => disk[2]},
      {title: 'Size', number: true, cell: disk => disk[0]},
      {title: 'Contents', cell: disk => (disk[1] === 'empty' ? badge('', 'empty') : badge('warning', 'holds data'))},
    ], disks, {none: 'No disks were reported.'}));
}

function machineDetails(state) {
  const {machine} = state;
  if (!machine) return section('Machine', link('All machines', 'machines'), problem(state.error));
  const row = withProgress(state, machine);
  return [
    section(machine.Name, [link('All machines', 'machines'), ' · ', link('Object', 'objects', 'machines', machine.Uuid)], problem(state.error),
      problem(machine.Errors.join('. ')),
      facts([['State', badge(...row.state)], ['Current task', currentTask(row)], ['Tasks done', gauge(row)], ['Address', machine.Address || NONE],
        ['Workflow', machine.Workflow || NONE], ['Stage', machine.Stage || NONE], ['Bootenv', machine.BootEnv || NONE], ['UUID', machine.Uuid]])),
    hardware(machine),
    section('Recent jobs', null, problem(state.jobsRefused), !!state.jobs && table('Recent jobs', [
      {title: 'Task', long: true, cell: job => link(job.Task, 'machines', machine.Uuid, job.Uuid)},
      {title: 'State', cell: jobBadge},
      {title: 'Started', cell: started},
      {title: 'Duration', number: true, cell: duration},
    ], [...state.jobs.values()], {none: 'No jobs.'})),
    section('Task list', null, taskTable(row)),
  ];
}

function jobDetails(state) {
  const {job, log, machine} = state;
  if (!job) return section('Job', link('All machines', 'machines'), problem(state.error));
  const pause = () => {
    state.paused = !state.paused;
    redraw();
  };
  const newer = !!machine && isUuid(machine.CurrentJob) && machine.CurrentJob !== job.Uuid;
  return section(job.Task,
    [newer && link('Latest job', 'machines', machine.Uuid, machine.CurrentJob), h('button', {onclick: pause}, state.paused ? 'Resume' : 'Pause')],
    problem(state.error),
    facts([['Machine', machine ? link(machine.Name, 'machines', machine.Uuid) : job.Machine], ['State', jobBadge(job)], ['Started', started(job)],
      ['Duration', duration(job)]]),
    log.size > log.bytes.length &&
      empty([`The last ${bytes(log.bytes.length)} of ${bytes(log.size)}. For the whole log, run `, h('code.command', `holdfast jobs log ${job.Uuid}`)]),
    h('pre.log', {tabindex: 0, role: 'region', 'aria-label': 'Job log'}, log.text));
}

export const machines = {
  title: 'Machines',
  enter(state, [machine, job]) {
    const invalid = [machine, job].find(word => word && !isUuid(word));
    state.jobsRefused = '';
    if (invalid) state.error = `${invalid} is not a UUID.`;
    else if (job) startPolling(state, copy => fetchJob(copy, job));
    else if (machine) startPolling(state, copy => fetchMachine(copy, machine));
    else showPage(state, state.offset ?? 0, state.filter);
  },
  leave: stopPolling,
  draw: (state, [machine, job]) => (job ? jobDetails(state) : machine ? machineDetails(state) : machineList(state)),
};
