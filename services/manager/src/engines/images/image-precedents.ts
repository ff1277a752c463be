import type { Task } from '@skep/contracts';
import { positionOfTask } from '@skep/objects';
import { DockerError } from '@skep/docker-api';
import { timeoutSignal } from '@skep/ports';
import { inspectImage } from '../pool/engine-images.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

const NODES_ASKED_MAX = 8;
const ANSWER_DEADLINE_MS = 5_000;

/** A container that a task of a service had, which shows that the service had the right to its image. */
export interface Precedent {
  readonly nodeId: string;
  readonly containerId: string;
}

/** The youngest container of the image on each node, youngest first. `tasks` are those of one service. */
export function computePrecedents(tasks: readonly Task[], image: string): readonly Precedent[] {
  const byNode = new Map<string, Precedent>();
  for (const { nodeId, spec, status } of tasks.toSorted((a, b) => positionOfTask(b) - positionOfTask(a))) {
    const containerId = status.container?.containerId ?? '';
    if (containerId === '' || spec.container.image !== image || byNode.has(nodeId)) continue;
    byNode.set(nodeId, { nodeId, containerId });
  }
  return [...byNode.values()];
}

/** The ID of the image that the first of these nodes ran and still has. Nodes that do not answer are left out. */
export async function findPrecedentImage(
  candidates: readonly { readonly engine: NodeEngine; readonly containerId: string }[],
  reference: string,
  outer: AbortSignal,
): Promise<string | undefined> {
  const signal = AbortSignal.any([outer, timeoutSignal(ANSWER_DEADLINE_MS)]);
  const asked = candidates.slice(0, NODES_ASKED_MAX).map(async ({ engine, containerId }) => {
    try {
      // The container knows the image even if the name has moved on, or the node ran a copy without a name.
      const path = `/containers/${encodeURIComponent(containerId)}/json`;
      const container = await engine.find<{ readonly Image: string }>({ path, signal });
      return (await inspectImage(engine, container?.Image ?? reference, signal))?.Id;
    } catch (error) {
      if (error instanceof DockerError || signal.aborted) return undefined;
      throw error;
    }
  });
  return (await Promise.all(asked)).find((id) => id !== undefined);
}
