import { FORCED_UPDATE, keysOf } from '@skep/compose/changes';
import type {
  PlanChangesResponse,
  PlannedDeed,
  PlannedField,
  PlannedObject,
  PlannedService,
  PlannedTask,
} from '@skep/contracts';
import { escapeLine } from '../../cli/escape.ts';
import { renderColumns } from '../formatting/table.ts';

/** For each action, the mark in front of a task, and the word for what happens to it. */
const ACTIONS: Readonly<Record<PlannedDeed, readonly [mark: string, word: string]>> = {
  create: ['+', 'created'],
  update: ['~', 'updated'],
  remove: ['-', 'removed'],
  move: ['>', 'moved'],
  stop: ['-', 'stopped'],
  wait: ['!', 'unschedulable'],
  affect: [' ', 'affected'],
};

export interface PlanStyle {
  readonly showsRestarts?: boolean;
  /** Shows the values of environment variables. They are often passwords, and plans end up in the logs of CI jobs. */
  readonly showsValues?: boolean;
}

/** The outcome of a plan. `unknown` means that it timed out before finding any change. */
export function verdictOf(plan: PlanChangesResponse): 'nothing' | 'changes' | 'unknown' {
  const { services, networks, volumes, nodes, secrets, configs } = plan;
  if ([services, networks, volumes, nodes, secrets, configs].some(({ length }) => length > 0)) return 'changes';
  return plan.incomplete ? 'unknown' : 'nothing';
}

/**
 * A plan as a tree: networks, volumes, secrets, configs, nodes and services, what changes in them, and the tasks; the
 * last line sums it up. Empty when nothing can be said.
 */
export function describePlan(
  plan: PlanChangesResponse,
  nameOf: (nodeId: string) => string,
  style: PlanStyle = {},
): string {
  if (verdictOf(plan) === 'unknown') return '';
  const trees = [
    ...plan.networks.map((network) => describeObject('network', network)),
    ...plan.volumes.map((volume) => describeObject('volume', volume)),
    ...plan.secrets.map((secret) => describeObject('secret', secret)),
    ...plan.configs.map((config) => describeObject('config', config)),
    ...plan.nodes.map((node) => describeObject('node', node)),
    ...plan.services.map((service) => describeService(service, nameOf, style)),
    ...(plan.imageLosses?.items ?? []).map(({ message }) => `warning: ${escapeLine(message)}\n`),
  ];
  const hasHidden = !style.showsValues && plan.services.flatMap(keysOf).some(isVariable);
  const hint = hasHidden ? 'To see the values of variables, add --show-values.\n' : '';
  return [...trees, `${hint}${summary(plan)}\n`].join('\n');
}

function describeObject(kind: string, { name, deed, fields }: PlannedObject): string {
  const [mark, word] = ACTIONS[deed];
  return [
    `${mark} ${kind} ${escapeLine(name)}: ${word}\n`,
    ...fields.map((field) => describeField({ ...field, path: objectKeyOf(field.path) })),
  ].join('');
}

/** The key of a field of anything but a service. */
function objectKeyOf(path: string): string {
  return path.replace(/^annotations\./, '').replace(/^versionOf$/, 'new content of');
}

function describeField({ path, before, after }: PlannedField, hidesValues = false): string {
  if (before === '' && after === '') return `    ~ ${escapeLine(path)}\n`;
  const mark = before === '' ? '+' : after === '' ? '-' : '~';
  if (hidesValues) return `    ${mark} ${escapeLine(path)}: (hidden)\n`;
  return `    ${mark} ${escapeLine(`${path}: ${mark === '~' ? `${before} → ${after}` : before + after}`)}\n`;
}

function isVariable({ path }: PlannedField): boolean {
  return path.startsWith('environment.');
}

function describeRestarts({ deed, restartCount: count = 0, tasks, fields }: PlannedService): string {
  if (deed !== 'update') return '';
  if (count > 0) return `, restarts ${count} ${count === 1 ? 'task' : 'tasks'}`;
  // A one-shot service or a job has no task to restart, but its new spec runs.
  const runs = tasks.some((task) => task.deed === 'create') && fields.some(({ path }) => path.startsWith('task.'));
  return runs ? ', runs its new spec' : ', restarts nothing';
}

function describeService(service: PlannedService, nameOf: (nodeId: string) => string, style: PlanStyle): string {
  const [mark, word] = ACTIONS[service.deed];
  const rows = service.tasks.map((task) => {
    const [taskMark, taskWord] = ACTIONS[task.deed];
    return [`  ${taskMark} ${taskName(service.name, task, nameOf)}`, whereabouts(task, nameOf), taskWord, task.reason];
  });
  const left = service.taskCount - service.tasks.length;
  const restarts = style.showsRestarts ? describeRestarts(service) : '';
  const effect = service.retried === true ? ', runs again because it failed' : restarts;
  const more = left === 0 ? '' : `    and ${left} more\n`;
  return [
    `${mark} service ${service.name}: ${word}${effect}\n`,
    ...keysOf(service)
      .filter(({ path }) => path !== FORCED_UPDATE || service.retried !== true)
      .map((field) => describeField(field, !style.showsValues && isVariable(field))),
    service.sharing === undefined ? '' : `    ${escapeLine(service.sharing)}\n`,
    renderColumns(rows),
    more,
    service.warning === undefined ? '' : `    warning: ${escapeLine(service.warning)}\n`,
  ].join('');
}

function taskName(
  service: string,
  { slot, fromNodeId, toNodeId }: PlannedTask,
  nameOf: (id: string) => string,
): string {
  return `${service}.${slot === 0 ? nameOf(toNodeId === '' ? fromNodeId : toNodeId) : slot}`;
}

function whereabouts({ deed, fromNodeId, toNodeId }: PlannedTask, nameOf: (nodeId: string) => string): string {
  if (deed === 'move') return `${nameOf(fromNodeId)} → ${nameOf(toNodeId)}`;
  return nameOf(toNodeId === '' ? fromNodeId : toNodeId);
}

function summary(plan: PlanChangesResponse): string {
  const { services, versionIndex, incomplete } = plan;
  const at = `index ${versionIndex}`;
  if (verdictOf(plan) === 'nothing') return `Nothing would change (${at}).`;
  const counted = (['create', 'update', 'move', 'stop', 'wait'] as const).flatMap((deed) => {
    const count = services.reduce((sum, { tasks }) => sum + tasks.filter((task) => task.deed === deed).length, 0);
    return count === 0 ? [] : [`${count} ${ACTIONS[deed][1]}`];
  });
  const tasks = counted.length === 0 ? 'none affected' : counted.join(', ');
  const cut = incomplete ? ' The plan is incomplete: it stopped before the cluster converged.' : '';
  return `Tasks: ${tasks} (${at}).${cut}`;
}
