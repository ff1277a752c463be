import { roleDenial, volumeMountDenial } from '@skep/access';
import type { VolumePinsMethods } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { servicesMounting } from '@skep/scheduling';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import { resolveNode } from '../../../state/references.ts';
import type { StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import type { PipelineDependencies } from '../pipeline/pipeline.ts';
import { removeCopy } from './copy-removal.ts';
import { listLocalVolumes } from './list-local-volumes.ts';
import { mustFindCopy, rethrowEngineError } from './node-copies.ts';
import { changeablePin, planAdoption, planRelease } from './pin-plans.ts';
import { removeLocalVolume } from './volume-removal.ts';
import { createHostVolume, inspectHostPaths } from '../../../engines/projects/host-paths.ts';

/** What the engines have is not in the store, so these handlers apply the caller's rights to it themselves. */
export function volumePinHandlers(
  access: StoreAccess,
  {
    pool,
    guard,
    selfNodeId,
    clock,
  }: ControlDependencies & VolumeDataDependencies & Pick<PipelineDependencies, 'guard'>,
): RpcHandlers<VolumePinsMethods> {
  const exclusively = exclusiveByName();
  return {
    listLocalVolumes: async (request, context) => {
      const view = await access.read(context, request);
      return listLocalVolumes({ view, pool, caller: guard.principalOf(context) }, request, context.signal);
    },
    releaseVolume: ({ name }, context) =>
      access.write(context, (view) => planRelease(view, guard.principalOf(context), name, clock.wallTimeMs())),
    inspectHostPaths: async ({ paths }, { signal }) => ({ findings: await inspectHostPaths(pool, paths, signal) }),
    adoptVolume: ({ name, node: reference, hostPath }, context) =>
      exclusively(name, async () => {
        const action = `adopt volume "${name}"`;
        const caller = guard.principalOf(context);
        const before = await access.read(context);
        changeablePin(before, caller, name);
        const node = resolveNode(before, reference, selfNodeId);
        const project = hostPath ?? servicesMounting(before, name)[0]?.mount.project;
        if (project?.pin?.volume === name) {
          deny(roleDenial(caller, 'admin', 'Adopting a path of a node'));
          await createHostVolume(pool, node.id, project, context.signal).catch(rethrowEngineError(action));
        }
        const copy = await mustFindCopy(pool, node, name, context.signal).catch(rethrowEngineError(action));
        return access.write(context, (view) => {
          deny(volumeMountDenial(view, caller, copy));
          return planAdoption(view, caller, resolveNode(view, node.id, selfNodeId), {
            copy,
            nowMs: clock.wallTimeMs(),
          });
        });
      }),
    removeVolumeCopy: (request, context) =>
      exclusively(request.name, async () => {
        const node = resolveNode(await access.read(context), request.node, selfNodeId);
        const removal = { read: () => access.read(context), pool, caller: guard.principalOf(context), node };
        await removeCopy(removal, request, context.signal).catch(rethrowEngineError(`remove "${request.name}"`));
        return {};
      }),
    removeLocalVolume: ({ name }, context) =>
      exclusively(name, () => removeLocalVolume({ access, pool, caller: guard.principalOf(context) }, name, context)),
  };
}

/** Keeps a copy from being adopted while it is deleted. Both calls run on the leader. */
function exclusiveByName(): <T>(name: string, work: () => Promise<T>) => Promise<T> {
  const busy = new Set<string>();
  return async (name, work) => {
    if (busy.has(name)) {
      const message = `A copy of volume "${name}" is being adopted or removed. Try again when that has ended.`;
      throw new RpcError('failed-precondition', message);
    }
    busy.add(name);
    try {
      return await work();
    } finally {
      busy.delete(name);
    }
  };
}
