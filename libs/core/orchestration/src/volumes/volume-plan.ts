import { compareText } from '@skep/base';
import type { Node, Volume, VolumeAttachment, VolumeDeed, VolumeOrderResult } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { pluginOn } from '@skep/scheduling';

/** What is around a volume, as far as it matters to what is done about it. */
export interface VolumeSurroundings {
  /** All nodes, in order of their ids. */
  readonly nodes: readonly Node[];
  /** Ids of those with a task that has the volume. */
  readonly neededOn: ReadonlySet<string>;
}

/** A call that the plugin is to get, through a node. */
export interface VolumeStep {
  readonly action: VolumeDeed;
  /** The node that is asked. */
  readonly nodeId: string;
  /** To attach, detach and unmount: the node that the volume comes to or leaves. Else empty. */
  readonly targetNodeId: string;
  /** To attach and detach: what the plugin calls that node. Else empty. */
  readonly pluginNodeId: string;
}

/**
 * What is to be done about a volume now.
 * - note: to be written before anything else is done, lest a new leader forgets what a plugin may have begun.
 * - forget: nothing is left of it but its object.
 * - work: these calls, in any order, one after the other. `problem` says what is in the way of others; empty when
 *   nothing is.
 */
export type VolumePlan =
  | { readonly kind: 'note'; readonly volume: Volume }
  | { readonly kind: 'forget' }
  | { readonly kind: 'work'; readonly steps: readonly VolumeStep[]; readonly problem: string };

/**
 * Brings a volume to the nodes that need it and away from all others, from the store alone:
 *
 *      made ──► attaching ──► attached ──► unmounting ──► detaching ──► deleted, if it is being removed
 *
 * A volume for one node at a time is attached to the next one only when the last has let go of it. A node that is down
 * can't let go, and may still write: it keeps the volume until it is back, or removed from the cluster.
 */
export function computeVolumePlan(volume: Volume, surroundings: VolumeSurroundings): VolumePlan {
  const { removing, creating, pluginVolume } = volume;
  const controller = findController(volume, surroundings.nodes);
  if (pluginVolume === undefined) {
    if (removing && !creating) return { kind: 'forget' };
    if (controller === undefined) return { kind: 'work', steps: [], problem: missingController(volume) };
    if (!creating) return { kind: 'note', volume: { ...volume, creating: true } };
    return work([{ action: 'create', nodeId: controller.id, targetNodeId: '', pluginNodeId: '' }]);
  }
  const attachments = computeAttachments(volume, surroundings);
  if (!deepEqual(attachments, volume.attachments)) return { kind: 'note', volume: { ...volume, attachments } };
  if (removing && attachments.length === 0) {
    if (controller === undefined) return { kind: 'work', steps: [], problem: missingController(volume) };
    return work([{ action: 'delete', nodeId: controller.id, targetNodeId: '', pluginNodeId: '' }]);
  }
  return computeSteps(volume, controller, surroundings.nodes);
}

/** The volume after a plugin has done what a step asks; undefined when nothing is left of it. */
export function withStepDone(volume: Volume, step: VolumeStep, result: VolumeOrderResult): Volume | undefined {
  const { action: deed, targetNodeId } = step;
  const others = volume.attachments.filter(({ nodeId }) => nodeId !== targetNodeId);
  const own = volume.attachments.find(({ nodeId }) => nodeId === targetNodeId);
  const change = (changes: Partial<VolumeAttachment>): Volume => ({
    ...volume,
    attachments: own === undefined ? others : inOrder([...others, { ...own, ...changes }]),
    problem: '',
  });
  switch (deed) {
    case 'create':
      return result.pluginVolume === undefined ? volume : { ...volume, pluginVolume: result.pluginVolume, problem: '' };
    case 'delete':
      return undefined;
    case 'attach':
      // It may not be needed there any more; then it goes on its way back, from where it is.
      return change(own?.state === 'attaching' ? { state: 'attached', context: result.attachmentContext } : {});
    case 'unmount':
      return change({ state: 'detaching' });
    case 'detach':
      return { ...volume, attachments: others, problem: '' };
  }
}

function computeAttachments(volume: Volume, { nodes, neededOn }: VolumeSurroundings): readonly VolumeAttachment[] {
  const present = volume.attachments.map((attachment): VolumeAttachment => {
    const { nodeId, state } = attachment;
    if (state === 'detaching') return attachment;
    if (!nodes.some(({ id }) => id === nodeId)) return { ...attachment, state: 'detaching' };
    return neededOn.has(nodeId) || state === 'unmounting' ? attachment : { ...attachment, state: 'unmounting' };
  });
  const coming = nodes.flatMap((node): VolumeAttachment[] => {
    if (!neededOn.has(node.id) || present.some(({ nodeId }) => nodeId === node.id)) return [];
    const plugin = pluginOn(node, volume);
    if (plugin === undefined) return [];
    return [{ nodeId: node.id, state: 'attaching', pluginNodeId: plugin.pluginNodeId, context: {} }];
  });
  const room = volume.spec.scope === 'multi' ? coming.length : 1 - present.length;
  return inOrder([...present, ...coming.slice(0, Math.max(0, room))]);
}

function computeSteps(volume: Volume, controller: Node | undefined, nodes: readonly Node[]): VolumePlan {
  const steps: VolumeStep[] = [];
  const problems: string[] = [];
  for (const { nodeId, state, pluginNodeId } of volume.attachments) {
    if (state === 'attached') continue;
    if (state === 'unmounting') {
      const node = nodes.find(({ id }) => id === nodeId);
      if (node?.status.state === 'ready')
        steps.push({ action: 'unmount', nodeId, targetNodeId: nodeId, pluginNodeId: '' });
      else
        problems.push(
          `node ${nodeNameOf(node) ?? nodeId} still has it attached and is ${node?.status.state ?? 'gone'}`,
        );
    } else if (controller === undefined) problems.push(missingController(volume));
    else {
      const deed = state === 'attaching' ? 'attach' : 'detach';
      steps.push({ action: deed, nodeId: controller.id, targetNodeId: nodeId, pluginNodeId });
    }
  }
  return { kind: 'work', steps, problem: problems[0] ?? '' };
}

function work(steps: readonly VolumeStep[]): VolumePlan {
  return { kind: 'work', steps, problem: '' };
}

function findController(volume: Volume, nodes: readonly Node[]): Node | undefined {
  return nodes.find((node) => node.status.state === 'ready' && pluginOn(node, volume)?.isController === true);
}

function missingController({ spec }: Volume): string {
  return `no ready node runs the controller of plugin ${spec.driver}`;
}

function nodeNameOf(node: Node | undefined): string | undefined {
  return node?.description?.hostname;
}

function inOrder(attachments: readonly VolumeAttachment[]): readonly VolumeAttachment[] {
  return attachments.toSorted((a, b) => compareText(a.nodeId, b.nodeId));
}
