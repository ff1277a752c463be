import type { VolumePin } from '@skep/contracts';
import { EMPTY_META, isTerminal, pinSettingOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { tasksWithVolume } from './volume-users.ts';

const NO_META = EMPTY_META;

/** What is known about a volume on the node that its pin goes to. */
export interface PinFacts {
  /** The node has the volume's data now. */
  readonly created: boolean;
  /** Applies only if the pin has no stack yet. */
  readonly stack?: string | undefined;
}

/** A volume's pin, new or changed, on a node. An empty `nodeId` releases it. */
export function pinAt(view: StoreView, name: string, nodeId: string, facts: PinFacts): VolumePin {
  const before = view.get('pin', name) ?? { id: name, meta: NO_META, nodeId: '', unused: false };
  const { created: _, missing: __, doubt: ___, formerNodeId: earlier, ...kept } = before;
  const former = before.nodeId === '' || before.nodeId === nodeId ? earlier : before.nodeId;
  const stack = before.stack ?? facts.stack;
  return {
    ...kept,
    nodeId,
    unused: false,
    hostname: view.get('node', nodeId)?.description?.hostname ?? '',
    ...(facts.created ? { created: true } : {}),
    ...(stack === undefined ? {} : { stack }),
    ...(former === undefined || former === nodeId ? {} : { formerNodeId: former }),
  };
}

/**
 * Like `pinAt`, for a volume with no pin or a provisional one that is pinned as a side effect of being used. If tasks
 * are using copies on other nodes, the pin is marked `perNode` so that they can continue.
 */
export function firstPinAt(view: StoreView, name: string, nodeId: string, facts: PinFacts): VolumePin {
  const { formerNodeId: _, perNode: __, definition, ...pin } = pinAt(view, name, nodeId, facts);
  const isSameCopy = definition !== undefined && view.get('pin', name)?.nodeId === nodeId;
  const isPerNode = tasksWithVolume(view, name).some(({ service, mount, task }) => {
    // An update is about to replace the tasks of a service that has just asked for the pin.
    const staysElsewhere =
      task.nodeId !== nodeId && (pinSettingOf(mount) !== true || task.specVersion === service.specVersion);
    return staysElsewhere && !isTerminal(task.desiredState) && !isTerminal(task.status.state);
  });
  return { ...pin, ...(isSameCopy ? { definition } : {}), ...(isPerNode ? { perNode: true } : {}) };
}

/** The name of a pin's node, also after the node has left the cluster. */
export function placeOfPin(view: StoreView, { nodeId, hostname }: VolumePin): string {
  return view.get('node', nodeId)?.description?.hostname || hostname || nodeId;
}
