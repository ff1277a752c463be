import { hostnameOf } from '@skep/objects';
import { releaseVolume } from './anonymous-volumes.ts';
import type { ImportContext, Survey } from './survey.ts';
import { get, waitUntil } from '../engines.ts';
import { recordOf, type SwarmNode } from './swarm-state.ts';

/** What would be erased with the Swarm, and is not in Skep. */
export function finishObstacles({ swarm, plan, existing }: Survey): readonly string[] {
  const moved = plan.groups.flatMap(({ services }) => services).filter(({ isMoved }) => isMoved);
  const left = (kind: string, name: string): string =>
    `The ${kind} ${name} has not moved. Import it, or run "docker ${kind} rm ${name}".`;
  const runsAgain = ({ ID }: { readonly ID: string }): boolean =>
    swarm.tasks.some(({ ServiceID, Status }) => ServiceID === ID && Status.State === 'running');
  const services = swarm.services.filter((one) => runsAgain(one) || !moved.some(({ source }) => source.ID === one.ID));
  // One that has moved may have been replaced or removed in Skep since.
  const used = moved.flatMap(({ spec }) => {
    const { secrets = [], configs = [] } = spec.task.container.files ?? {};
    return [...secrets, ...configs];
  });
  const files = (['secret', 'config'] as const).flatMap((kind) =>
    swarm[`${kind}s`]
      .map(({ Spec }) => Spec.Name)
      .filter((name) => !existing[`${kind}s`].has(name) && !used.some((file) => file.name === name))
      .map((name) => left(kind, name)),
  );
  return [...services.map(({ Spec }) => left('service', Spec.Name)), ...files];
}

/** Makes every engine leave the Swarm. Managers are demoted first, so that the last one keeps its quorum. */
export async function finishImport({ client, report }: ImportContext, { swarm }: Survey): Promise<void> {
  for (const saved of swarm.services.flatMap((one) => recordOf(one)?.saved ?? [])) await releaseVolume(client, saved);
  const isLast = ({ node }: (typeof swarm.machines)[number]): number => Number(node.id === client.managerId);
  for (const { node, swarmNodeId } of swarm.machines.toSorted((a, b) => isLast(a) - isLast(b))) {
    const path = `/nodes/${swarmNodeId}`;
    const isWorker = async (): Promise<boolean> => {
      const { Version, Spec, ManagerStatus } = await get<SwarmNode>(client.manager, path);
      if (Spec.Role === 'worker') return ManagerStatus === undefined;
      const json = { ...Spec, Role: 'worker' };
      await client.manager.json({ method: 'POST', path: `${path}/update?version=${Version.Index}`, json });
      return false;
    };
    const what = `Swarm to demote ${hostnameOf(node)}; try "docker node demote ${swarmNodeId}"`;
    if (node.id !== client.managerId) await waitUntil(what, isWorker);
    await client.engine(node.id).json({ method: 'POST', path: '/swarm/leave?force=1' });
    report(`${hostnameOf(node)} has left the Swarm`);
  }
  for (const { ID, Description, Status } of swarm.nodes) {
    if (Status.State !== 'ready' || swarm.machines.some(({ swarmNodeId }) => swarmNodeId === ID)) continue;
    report(`${Description.Hostname} was out of reach. Run "docker swarm leave --force" on it.`);
  }
}
