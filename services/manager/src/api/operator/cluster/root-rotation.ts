import type { Cluster, ControlMethods, RootRotation } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { redactCluster } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';
import { mustHaveCluster } from './cluster.ts';

/** Starts a rotation of the root. The leader's RootRotator does the rest. */
export function rootRotationHandlers(
  access: StoreAccess,
  { createRotation }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'rotateRoot'>> {
  return {
    rotateRoot: async (_request, context) => {
      const signer = mustBeRotatable(await access.read(context));
      const rotation = await createRotation(signer);
      return { cluster: redactCluster(await access.write(context, (view) => plan(view, signer, rotation))) };
    },
  };
}

function plan(view: StoreView, signer: Cluster, rotation: RootRotation): WritePlan<Cluster> {
  const cluster = mustBeRotatable(view);
  const { id } = cluster;
  if (cluster.rootCa.certificate !== signer.rootCa.certificate) {
    throw new RpcError('aborted', 'Another rotation has just replaced the root. Try again.');
  }
  const rootCa = { ...cluster.rootCa, rotation, rotationCount: (cluster.rootCa.rotationCount ?? 0) + 1 };
  return {
    kind: 'change',
    change: updateOf('cluster', { ...cluster, rootCa }),
    result: (commit) => objectIn(commit, 'cluster', id),
  };
}

function mustBeRotatable(view: StoreView): Cluster {
  const cluster = mustHaveCluster(view);
  if (cluster.rootCa.rotation !== undefined) {
    throw refusal('a rotation is already in progress. Run "swarmctl cluster ca" to see which nodes it waits for');
  }
  return cluster;
}

function refusal(reason: string): RpcError {
  return new RpcError('failed-precondition', `Cannot rotate the root certificate: ${reason}.`);
}
