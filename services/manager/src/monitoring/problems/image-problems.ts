import type { Problem } from '@skep/contracts';
import { hostnameIn, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeImageUses } from '../../engines/images/running-images.ts';
import { toProblem } from './problem.ts';

/** A warning for each service whose image the leader cannot keep on two nodes. */
export function imageProblems(view: StoreView): readonly Problem[] {
  const lone = new Map(view.cluster()?.loneImages?.items.map((item) => [item.imageId, item]));
  if (lone.size === 0) return [];
  return computeImageUses(view).flatMap(({ service, image, imageId }) => {
    const found = lone.get(imageId);
    if (found === undefined) return [];
    const { name, labels } = service.spec.annotations;
    const about = { subject: 'service', subjectId: service.id, stack: labels[STACK_LABEL] ?? '' } as const;
    const finding =
      found.nodeId === ''
        ? {
            title: `Image ${image} of ${name} is on no node that answers`,
            reason: 'Bring its node back, or build or push the image again and deploy.',
            command: 'swarmctl node ls',
          }
        : {
            title: `Image ${image} of ${name} is only on node ${hostnameIn(view, found.nodeId)}`,
            reason: `It gets no second copy: ${found.reason}. Correct that, or add a node.`,
            command: 'swarmctl doctor',
          };
    return toProblem({ ...about, ...finding, key: `image-${imageId}`, kind: 'backup', severity: 'warning' });
  });
}
