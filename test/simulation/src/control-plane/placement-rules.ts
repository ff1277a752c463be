import type { Node, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { volumesOf } from './volume-checker.ts';

/** What keeps a task off a node. */
export type Obstacle =
  | 'node'
  | 'constraint'
  | 'platform'
  | 'cpu'
  | 'memory'
  | 'pids'
  | 'generic'
  | 'host-port'
  | 'max-replicas'
  | 'volume';

export const OBSTACLES: readonly Obstacle[] = [
  'node',
  'constraint',
  'platform',
  'cpu',
  'memory',
  'pids',
  'generic',
  'host-port',
  'max-replicas',
  'volume',
];

/**
 * Why the task may not be on the node beside what holds something there, or undefined when it may. These are the rules
 * of placement written down a second time, as plainly as can be: nothing here asks the scheduler.
 */
export function obstacleTo(task: Task, node: Node, view: StoreView): Obstacle | undefined {
  const others = view.tasksOnNode(node.id).filter((other) => other.id !== task.id && holdsItsNode(other));
  return OBSTACLES.find((obstacle) => !RULES[obstacle](task, node, others, view));
}

/** From when a task is given to its node until it is known to have ended there, whatever it was told meanwhile. */
function holdsItsNode({ status }: Task): boolean {
  return compareTaskStates(status.state, 'assigned') >= 0 && !isTerminal(status.state);
}

type Rule = (task: Task, node: Node, others: readonly Task[], view: StoreView) => boolean;

const RULES: Readonly<Record<Obstacle, Rule>> = {
  node: (_task, { status, spec, description }) => {
    return status.state === 'ready' && spec.availability === 'active' && description?.engine.problem === undefined;
  },
  constraint: ({ spec }, node) => meetsAll(node, spec.placement?.constraints ?? []),
  platform: ({ spec }, { description }) => {
    const platforms = spec.placement?.platforms ?? [];
    const { os, architecture } = description?.platform ?? { os: '', architecture: '' };
    const names = [architecture, DOCKER_NAMES[architecture]];
    return platforms.length === 0 || platforms.some((one) => one.os === os && names.includes(one.architecture));
  },
  cpu: (task, node, others) => fits(task, others, node.description?.resources.nanoCpus ?? 0, nanoCpusOf),
  memory: (task, node, others) => fits(task, others, node.description?.resources.memoryBytes ?? 0, memoryOf),
  pids: (task, node, others) => {
    const has = node.description?.resources.pids ?? 0;
    return has === 0 || fits(task, others, has, pidsOf);
  },
  generic: (task, node, others) => fits(task, others, gpusIn(node.description?.resources.generic?.items), gpusOf),
  'host-port': (task, _node, others) => {
    const taken = new Set(others.flatMap(hostPortsOf));
    return !hostPortsOf(task).some((port) => taken.has(port));
  },
  'max-replicas': ({ serviceId, spec }, _node, others) => {
    const most = spec.placement?.maxReplicasPerNode ?? 0;
    const copies = others.filter((other) => other.serviceId === serviceId && isMeantToRun(other));
    return most === 0 || copies.length < most;
  },
  volume: (task, { id, description }, _others, view) =>
    volumesOf(task).every((name) => {
      const pin = view.get('pin', name);
      if (pin === undefined) return true;
      if (pin.operation?.stopsUsers === true) return false;
      return pin.nodeId === '' ? description?.volumes?.names.includes(pin.id) !== true : pin.nodeId === id;
    }),
};

/** What Docker's engine calls the architectures that images name otherwise. */
const DOCKER_NAMES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };

/** A task that asks for nothing fits however full the node is. */
function fits(task: Task, others: readonly Task[], has: number, amountOf: (task: Task) => number): boolean {
  const wanted = amountOf(task);
  return wanted === 0 || others.reduce((sum, other) => sum + amountOf(other), wanted) <= has;
}

const nanoCpusOf = ({ spec }: Task): number => spec.resources?.reservations?.nanoCpus ?? 0;
const memoryOf = ({ spec }: Task): number => spec.resources?.reservations?.memoryBytes ?? 0;
const pidsOf = ({ spec }: Task): number => spec.resources?.reservations?.pids ?? 0;
const gpusOf = ({ spec }: Task): number => gpusIn(spec.resources?.reservations?.generic?.items);

/** Of the one kind of generic resource that runs use. */
function gpusIn(items: readonly { readonly kind: string; readonly count: number }[] = []): number {
  return items.reduce((sum, { kind, count }) => sum + (kind === 'gpu' ? count : 0), 0);
}

function hostPortsOf({ ports }: Task): string[] {
  return ports.flatMap(({ publishMode, publishedPort, protocol }) => {
    return publishMode === 'host' ? [`${publishedPort}/${protocol ?? 'tcp'}`] : [];
  });
}

/** The kinds of constraints that runs use. */
export function meetsAll(node: Node, constraints: readonly string[]): boolean {
  return constraints.every((constraint) => {
    if (constraint.startsWith('node.id==')) return constraint === `node.id==${node.id}`;
    const [, label = '', operator, value] = /^node\.labels\.(\w+) (==|!=) (\w+)$/.exec(constraint) ?? [];
    return (node.spec.labels[label] === value) === (operator === '==');
  });
}

/** To run on, or to its end. */
export function isMeantToRun({ desiredState }: Task): boolean {
  return !isTerminal(desiredState) || desiredState === 'complete';
}
