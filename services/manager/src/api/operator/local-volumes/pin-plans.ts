import { objectDenial, type Principal } from '@skep/access';
import { nameSome } from '@skep/base';
import type {
  AdoptVolumeResponse,
  Node,
  ReleaseVolumeResponse,
  Task,
  VolumeCopyRecord,
  VolumePin,
} from '@skep/contracts';
import type { VolumeJson } from '@skep/docker-api';
import {
  ADOPTION,
  compareTaskStates,
  fullTaskName,
  hostnameOf,
  isTerminal,
  localVolumesOf,
  pinningOf,
  retiredRecords,
  STACK_LABEL,
  withCopyRecords,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { holdersOf, pinAt, placeOfPin, servicesMounting, tasksMounting } from '@skep/scheduling';
import { type StoreView, writeOf } from '@skep/store';
import { kindOf } from '../../../volumes/local-volumes/operations/phases.ts';
import { deny } from '../base/errors.ts';
import type { WritePlan } from '../base/store-access.ts';

const USERS_NAMED_MAX = 3;

export function planRelease(
  view: StoreView,
  caller: Principal,
  name: string,
  nowMs: number,
): WritePlan<ReleaseVolumeResponse> {
  const pin = changeablePin(view, caller, name);
  const holders = holdersOf(view, name).map(hostnameOf);
  if (pin === undefined && holders.length === 0) {
    throw new RpcError('not-found', `There is no local volume "${name}". See "swarmctl volume ls".`);
  }
  if (pin?.nodeId === '') return { kind: 'unchanged', result: { formerHostname: '' } };
  // Without a settled pin, the copy in use may be on any node.
  refuseUsers(view, name, 'release', (nodeId) => pin?.hostname === undefined || nodeId === pin.nodeId);
  const formerHostname = pin === undefined ? holders.sort().join(', ') : placeOfPin(view, pin);
  const released = pinAt(view, name, '', { created: false, stack: stackOfUsers(view, name) });
  const change = writeOf('pin', pin ? withCopyRecords(released, retiredRecords(pin, nowMs)) : released);
  return { kind: 'change', change, result: () => ({ formerHostname }) };
}

/** Plans pinning a volume to its copy on `node`. `copy` is the volume as that node's engine has it. */
export function planAdoption(
  view: StoreView,
  caller: Principal,
  node: Node,
  { copy, nowMs }: { readonly copy: VolumeJson; readonly nowMs: number },
): WritePlan<AdoptVolumeResponse> {
  const name = copy.Name;
  const pin = changeablePin(view, caller, name);
  const result = { hostname: hostnameOf(node) };
  const isSettled = pin?.hostname !== undefined && pin.created === true && pin.missing !== true && pin.perNode !== true;
  if (isSettled && pin.nodeId === node.id && pin.doubt === undefined) return { kind: 'unchanged', result };
  refuseUsers(view, name, 'adopt', (nodeId) => nodeId !== node.id);
  const stack = copy.Labels?.[STACK_LABEL] ?? stackOfUsers(view, name);
  // No other copy is in use, so the pin binds every user from now on.
  const { perNode: _, ...adopted } = pinAt(view, name, node.id, { created: true, stack });
  const recorded = withCopyRecords(adopted, passedOver(view, adopted, nowMs));
  return { kind: 'change', change: writeOf('pin', recorded), result: () => result };
}

/** The records of the copies that are not adopted. The leader adds the adopted copy's once it has read its stamp. */
function passedOver(view: StoreView, adopted: VolumePin, nowMs: number): readonly VolumeCopyRecord[] {
  const { id: name } = adopted;
  const before = view.get('pin', name);
  // A copy that was set aside has a unique name, so it shows a machine that has joined again as a new node.
  const isOnAdopter = (one: VolumeCopyRecord): boolean =>
    one.name !== name && holdersOf(view, one.name).some(({ id }) => id === adopted.nodeId);
  const known = (before === undefined ? [] : retiredRecords(before, nowMs, ADOPTION)).map((one) =>
    isOnAdopter(one) ? { ...one, nodeId: adopted.nodeId } : one,
  );
  const unknown = holdersOf(view, name)
    .filter(({ id }) => !known.some((one) => one.nodeId === id && one.name === name))
    .map(({ id }) => ({
      nodeId: id,
      name,
      identity: '',
      generation: 0,
      retiredAtMs: nowMs,
      replacedBy: ADOPTION,
      stamped: false,
    }));
  return [...known, ...unknown].filter((one) => one.nodeId !== adopted.nodeId || one.name !== name);
}

/** A volume's pin, if it has one. Throws RpcError if it is out of the caller's reach, or an operation holds it. */
export function changeablePin(view: StoreView, caller: Principal, name: string): VolumePin | undefined {
  const object = view.get('pin', name);
  if (object === undefined) return undefined;
  deny(objectDenial(view, caller, { kind: 'pin', object }));
  if (object.operation === undefined) return object;
  throw new RpcError(
    'failed-precondition',
    `A ${kindOf(object.operation)} of volume "${name}" is in progress. Try again when it has ended.`,
  );
}

/** Users on a node that is down or gone do not count: they are stopped if it returns. */
function refuseUsers(view: StoreView, name: string, verb: string, isLeft: (nodeId: string) => boolean): void {
  const tasks = tasksFollowing(view, name)
    .filter(({ status }) => compareTaskStates(status.state, 'starting') >= 0 && !isTerminal(status.state))
    .map((task) => ({ nodeId: task.nodeId, text: `task ${fullTaskName(task)}` }));
  const containers = view
    .list('container')
    .filter(({ state, spec }) => state === 'running' && spec.volumes.includes(name))
    .map(({ nodeId, name: own, id }) => ({ nodeId, text: `container ${own || id}` }));
  const users = [...tasks, ...containers].flatMap(({ nodeId, text }) => {
    const node = view.get('node', nodeId);
    if (node === undefined || node.status.state === 'down' || !isLeft(nodeId)) return [];
    return [`${text} on node ${hostnameOf(node)}`];
  });
  if (users.length === 0) return;
  throw new RpcError(
    'failed-precondition',
    `Cannot ${verb} volume "${name}": it is in use by ${nameSome(users, USERS_NAMED_MAX)}. ` +
      `Stop its users first, or keep their data with "swarmctl volume move ${name} NODE".`,
  );
}

/** The tasks that a pin of the volume binds, including those of a spec that no longer mounts it. */
function tasksFollowing(view: StoreView, name: string): readonly Task[] {
  const pinnedId = view.get('pin', name)?.nodeId;
  const tasks = new Set([
    ...(pinnedId ? tasksMounting(view, name, pinnedId) : []),
    ...servicesMounting(view, name).flatMap(({ service }) => view.tasksOfService(service.id)),
  ]);
  return [...tasks].filter((task) => {
    const spec = view.get('service', task.serviceId)?.spec;
    return localVolumesOf(task).some(
      (use) => use.name === name && (spec === undefined || pinningOf(spec, use.mount) !== 'ignores'),
    );
  });
}

/** Undefined unless all services that mount the volume are in one stack. */
function stackOfUsers(view: StoreView, name: string): string | undefined {
  const stacks = new Set(
    servicesMounting(view, name).map(({ service }) => service.spec.annotations.labels[STACK_LABEL]),
  );
  return stacks.size === 1 ? [...stacks][0] : undefined;
}
