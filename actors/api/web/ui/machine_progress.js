// How far a machine is in its task list. `job` is the machine's current job, if the user may read it.

// Entries such as `stage:discover` change the machine and run no job.
export const isDirective = entry => entry.includes(':');
export const isBusy = job => job?.State === 'created' || job?.State === 'running';

// A task list that was restarted has left the machine's last job behind.
const stateOfTask = (machine, job) => (job?.CurrentIndex === machine.CurrentTask ? job.State : null);

// The index of the first entry that is not done.
function firstPending(machine, job) {
  if (machine.WorkflowComplete) return machine.Tasks.length;
  return Math.max(machine.CurrentTask, 0) + (stateOfTask(machine, job) === 'finished' ? 1 : 0);
}

// [tone, text] for badge().
function stateOf(machine, job, total) {
  if (isBusy(job)) return ['accent', 'running'];
  if (machine.Meta?.['holdfast/installation']?.startsWith('held')) return ['warning', 'held'];
  if (machine.WorkflowComplete && total > 0) return ['good', 'complete'];
  if (!machine.Runnable) return stateOfTask(machine, job) === 'failed' ? ['error', 'failed'] : ['warning', 'not runnable'];
  if (!machine.Available) return ['warning', 'unavailable'];
  if (machine.WorkflowComplete || total === 0) return ['', 'idle'];
  return ['', !job && machine.CurrentJob && machine.CurrentTask >= 0 ? 'in progress' : 'waiting'];
}

// `current` is the index of the task that runs or is next, or -1.
export function progressOf(machine, job) {
  const pending = firstPending(machine, job);
  const tasks = machine.Tasks.flatMap((entry, at) => (isDirective(entry) ? [] : [at]));
  const done = tasks.filter(at => at < pending).length;
  return {done, total: tasks.length, current: tasks[done] ?? -1, state: stateOf(machine, job, tasks.length)};
}
