import { compareText } from '@skep/base';
import type { Node, Volume, VolumeAttachment, VolumeDeed, VolumeOrderResult } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { pluginOn } from '@skep/scheduling';

/** The cluster state that a volume's plan depends on. */
export interface VolumeSurroundings {
  /** All nodes, in order of their ids. */
  readonly nodes: readonly Node[];
  /** The IDs of the nodes with a task that uses the volume. */
  readonly neededOn: ReadonlySet<string>;
}

/** A call to the volume's plugin, made through a node. */
export interface VolumeStep {
  readonly action: VolumeDeed;
  /** The node that makes the call. */
  readonly nodeId: string;
  /** For attach, detach and unmount, the node that gains or loses the volume. Otherwise empty. */
  readonly targetNodeId: string;
  /** For attach and detach, the plugin's ID for that node. Otherwise empty. */
  readonly pluginNodeId: string;
}

/**
 * The next action for a volume.
 * - note: store this intent before any plugin call, so that a new leader knows what may have been started.
 * - forget: remove the volume from the store. Nothing else of it exists.
 * - work: make these calls one at a time, in any order. `problem` says what blocks further calls, or is empty.
 */
export type VolumePlan =
  | { readonly kind: 'note'; readonly volume: Volume }
  | { readonly kind: 'forget' }
  | { readonly kind: 'work'; readonly steps: readonly VolumeStep[]; readonly problem: string };

/**
 * Attaches a volume to the nodes that need it and detaches it from all others, using only stored state:
 *
 *      made ──► attaching ──► attached ──► unmounting ──► detaching ──► deleted, if it is being removed
 *
 * A single-node volume is attached to the next node only after it is detached from the previous one. A down node cannot
 * unmount it and may still write, so it keeps the volume until it returns or is removed from the cluster.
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

/** The volume after the plugin has completed a step. Undefined if the step deleted it. */
export function withStepDone(volume: Volume, step: VolumeStep, result: VolumeOrderResult): Volume | undefined {
  const { action, targetNodeId } = step;
  const others = volume.attachments.filter(({ nodeId }) => nodeId !== targetNodeId);
  const own = volume.attachments.find(({ nodeId }) => nodeId === targetNodeId);
  const change = (changes: Partial<VolumeAttachment>): Volume => ({
    ...volume,
    attachments: own === undefined ? others : inOrder([...others, { ...own, ...changes }]),
    problem: '',
  });
  switch (action) {
    case 'create':
      return result.pluginVolume === undefined ? volume : { ...volume, pluginVolume: result.pluginVolume, problem: '' };
    case 'delete':
      return undefined;
    case 'attach':
      // If the node stopped needing the volume during the call, keep the current state so that it is detached.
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
      const action = state === 'attaching' ? 'attach' : 'detach';
      steps.push({ action, nodeId: controller.id, targetNodeId: nodeId, pluginNodeId });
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
