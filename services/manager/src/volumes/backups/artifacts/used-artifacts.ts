import type { TaskSpec } from '@skep/contracts';
import { type Artifact, artifactTag, isOneOff, isTerminal, sentFilesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { ownImageIdOf } from '../../../engines/images/running-images.ts';
import { isImageId } from '../../../engines/pool/engine-images.ts';

/** `subject` names it by its service, because that name is hidden from the users of other stacks. */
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
  return [...new Map(all.map((one) => [artifactTag(one), one])).values()];
}

function artifactsOf(view: StoreView, spec: TaskSpec, service: string): readonly UsedArtifact[] {
  // A bare ID may be that of an image which another service pulled with its credentials.
  const imageId = isImageId(spec.container.image) ? undefined : ownImageIdOf(view, spec.container);
  return [
    ...(imageId === undefined ? [] : [{ imageId, subject: `the image of service ${service}` }]),
    ...sentFilesOf(spec).map(({ stack, filesId }) => ({
      stack,
      filesId,
      subject: `the project files of service ${service}`,
    })),
  ];
}
