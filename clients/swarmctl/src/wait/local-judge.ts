import type { JudgeServicesRequest, JudgeServicesResponse } from '@skep/contracts';
import { resolveDependencies } from '@skep/objects';
import { judgeChanges } from '@skep/orchestration';
import { Store } from '@skep/store';
import type { Connection } from '../client/connection.ts';
import { listNodes, listServices, listTasks } from '../client/listing.ts';

/** For a leader that is too old to give verdicts: reads the objects, and applies the same function here. */
export function localJudge(
  { control }: Connection,
  wallTimeMs: number,
): (request: JudgeServicesRequest) => Promise<JudgeServicesResponse> {
  let offsetMs = wallTimeMs - performance.now();
  return async (request) => {
    const services = (await listServices(control)).map(({ service }) => service);
    const needed = new Set(services.filter(({ id }) => request.changes.some(({ serviceId }) => serviceId === id)));
    for (const { spec } of needed) {
      const names = resolveDependencies(spec).map(({ service }) => service);
      for (const other of services) if (names.includes(other.spec.annotations.name)) needed.add(other);
    }
    const tasks = needed.size === 0 ? [] : await listTasks(control, { services: [...needed].map(({ id }) => id) });
    const { nodes } = await listNodes(control);
    // The leader's clock is at least as late as anything that it has written.
    for (const { meta } of [...needed, ...tasks]) offsetMs = Math.max(offsetMs, meta.updatedAtMs - performance.now());
    const view = Store.of(0, [
      ...services.map((object) => ({ kind: 'service', object }) as const),
      ...tasks.map((object) => ({ kind: 'task', object }) as const),
      ...nodes.map((object) => ({ kind: 'node', object }) as const),
    ]);
    return judgeChanges(view, request, Math.floor(offsetMs + performance.now()));
  };
}
