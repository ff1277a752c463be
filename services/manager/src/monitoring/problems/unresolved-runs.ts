import type { Node, Problem } from '@skep/contracts';
import { hostnameIn, STACK_LABEL } from '@skep/objects';
import { isUnresolved } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { toProblem } from './problem.ts';

/** Work whose outcome on a down node is unknown. It outlasts a rollback and the removal of its service. */
export function unresolvedRuns(view: StoreView, node: Node): readonly Problem[] {
  if (node.status.state !== 'down') return [];
  const host = hostnameIn(view, node.id);
  const tasks = view.tasksOnNode(node.id).filter((task) => isUnresolved(view, task));
  return [...new Map(tasks.map((task) => [task.serviceId, task])).values()].map(({ serviceId, serviceName, spec }) =>
    toProblem({
      ...{ kind: 'job', severity: 'error', subject: 'service', subjectId: serviceId, key: `outcome/${node.id}` },
      stack: spec.container.labels[STACK_LABEL] ?? '',
      title: `${serviceName} may still be running on node ${host}`,
      reason:
        'Its outcome is unknown, so neither a deploy nor a schedule that forbids overlap starts it again. ' +
        'Bring the node back, or switch its machine off and remove it.',
      command: `swarmctl node rm ${host}`,
    }),
  );
}
