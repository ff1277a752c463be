import { aCluster } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { judgeChanges } from '../src/verdicts/judge-service.ts';

/** The state of a service that was changed at time 0. By default an hour has passed, and there is no timeout. */
export function verdictOn({
  service,
  tasks = [],
  nodes = [],
  others = [],
  pins = [],
  change = {},
  nowMs = 3_600_000,
  timeoutMs = 0,
}) {
  const cluster = [aCluster()];
  const lists = Object.entries({ cluster, service: [service, ...others], task: tasks, node: nodes, pin: pins });
  const view = Store.of(
    1,
    lists.flatMap(([kind, objects]) => objects.map((object) => ({ kind, object }))),
  );
  const changes = [
    { serviceId: service.id, specVersion: service.specVersion, ...change },
    ...others.map(({ id, specVersion }) => ({ serviceId: id, specVersion })),
  ];
  return judgeChanges(view, { changes, sinceAtMs: 0, timeoutMs }, nowMs).states[0];
}
