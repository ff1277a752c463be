import { mustExist, nameSome } from '@skep/base';
import type { TaskSpec } from '@skep/contracts';
import { type Artifact, artifactTag, isOneOff, isTerminal, sentFilesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { ownImageIdOf } from '../../../engines/images/running-images.ts';
import { isImageId } from '../../../engines/pool/engine-images.ts';

const SERVICES_NAMED_MAX = 3;

type Use = Artifact & { readonly service: string };

/** `subject` names it by its services, because their names are hidden from the users of other stacks. */
export type UsedArtifact = Artifact & { readonly subject: string };

/** The images and sent files that only the cluster has, of all services and jobs and of their tasks that still run. */
export function usedArtifacts(view: StoreView): readonly UsedArtifact[] {
  const all = view
    .list('service')
    .filter((service) => !isOneOff(service))
    .flatMap(({ id, spec }) => {
      const live = view
        .tasksOfService(id)
        .filter(({ status, desiredState }) => !isTerminal(status.state) && desiredState === 'running');
      const specs = new Set([spec.task, ...live.map((task) => task.spec)]);
      return [...specs].flatMap((one) => artifactsOf(view, one, spec.annotations.name));
    });
  return [...Map.groupBy(all, artifactTag).values()].map((uses) => {
    const { service: _, ...artifact } = mustExist(uses[0], 'a use of the artifact');
    const users = nameSome([...new Set(uses.map(({ service }) => `service ${service}`))], SERVICES_NAMED_MAX);
    return { ...artifact, subject: `the ${'imageId' in artifact ? 'image' : 'project files'} of ${users}` };
  });
}

function artifactsOf(view: StoreView, spec: TaskSpec, service: string): readonly Use[] {
  // A bare ID may be that of an image which another service pulled with its credentials.
  const imageId = isImageId(spec.container.image) ? undefined : ownImageIdOf(view, spec.container);
  return [
    ...(imageId === undefined ? [] : [{ imageId, service }]),
    ...sentFilesOf(spec).map(({ stack, filesId }) => ({ stack, filesId, service })),
  ];
}
