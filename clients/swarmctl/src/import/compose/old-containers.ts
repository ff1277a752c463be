// Stops Compose's containers so that nothing starts them by accident, and brings them back. See decision 60.
import { COMPOSE_LABELS } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { get, type NodeEngine, waitUntil } from '../engines.ts';
import { type ComposeProject, type Container, type ContainerJson, networksOf } from './project.ts';
import type { OldNetwork } from './record.ts';

/** A fence network's Compose key. Some versions of Compose refuse a network with a wrong key, and print this text. */
const FENCE_KEY = 'Skep runs this project now. To go back, run: swarmctl import compose --undo';

/** A start is repeated for this long, because the node releases the stack's ports after its tasks. */
const PORT_RELEASE_MS_MAX = 15_000;

/** Stops each container after those that depend on it. */
export async function stopContainers({ engine, containers }: ComposeProject): Promise<void> {
  await inOrder(
    containers,
    (one, other) => conditionOf(other, one) !== undefined,
    async ({ Id }) => {
      await setRestartPolicy(engine, Id, { Name: 'no' });
      await engine.json({ method: 'POST', path: `/containers/${Id}/stop` });
    },
  );
}

/**
 * Replaces each of the project's networks with one that no container can join. Then neither an old container nor
 * one that Compose creates can start. "docker compose down" and a prune leave such a network alone.
 */
export async function fenceNetworks({ engine, networks }: ComposeProject): Promise<void> {
  const fence = async ({ Name }: OldNetwork): Promise<void> => {
    if (await removeNetworkUnless(engine, Name, 'fence')) return;
    const json = { Name, ConfigOnly: true, Labels: { [COMPOSE_LABELS.network]: FENCE_KEY } };
    await engine.json({ method: 'POST', path: '/networks/create', json });
  };
  await Promise.all(networks.map(fence));
}

/** Undoes `stopContainers` and `fenceNetworks`, from any point. Throws CliError if a container that ran fails. */
export async function restoreContainers({ engine, containers, networks }: ComposeProject): Promise<void> {
  for (const network of networks) await restoreNetwork(engine, network, containers);
  for (const { Id, restartPolicy } of containers) await setRestartPolicy(engine, Id, restartPolicy);
  const stateOf = async ({ Id }: Container): Promise<ContainerJson['State']> =>
    (await get<ContainerJson>(engine, `/containers/${Id}/json`)).State;
  const running = containers.filter(({ runs }) => runs);
  await inOrder(
    running,
    (one, other) => conditionOf(one, other) !== undefined,
    async (one) => {
      const pace = { pauseMs: 200, timeoutMs: PORT_RELEASE_MS_MAX, tolerates: () => true };
      await repeat(pace, () => engine.json({ method: 'POST', path: `/containers/${one.Id}/start` }).then(() => true));
      if (!running.some((other) => conditionOf(other, one) === 'service_healthy')) return;
      await waitUntil(`${one.name} to be healthy`, async () => (await stateOf(one)).Health?.Status !== 'starting');
    },
  );
  for (const one of running) {
    const { Restarting, ExitCode } = await stateOf(one);
    if (!Restarting && ExitCode === 0) continue;
    throw new CliError('not-converged', `${one.name} has exited. See "docker logs ${one.name}" on ${engine.name}.`);
  }
}

async function restoreNetwork(
  engine: NodeEngine,
  network: OldNetwork,
  containers: readonly Container[],
): Promise<void> {
  const { Name } = network;
  const create = (json: object): Promise<unknown> => engine.json({ method: 'POST', path: '/networks/create', json });
  // Another network may have been given its subnet meanwhile.
  if (!(await removeNetworkUnless(engine, Name, 'original')))
    await create(network).catch(() => create({ ...network, IPAM: undefined }));
  // A container refers to its network by ID.
  for (const { Id } of containers.filter((one) => networksOf(one).includes(Name))) {
    const { State, NetworkSettings } = await get<ContainerJson>(engine, `/containers/${Id}/json`);
    const { Aliases, Links, IPAMConfig, DriverOpts, GwPriority } = NetworkSettings.Networks?.[Name] ?? {};
    const json = { Container: Id, EndpointConfig: { Aliases, Links, IPAMConfig, DriverOpts, GwPriority } };
    if (!State.Running) await engine.json({ method: 'POST', path: `/networks/${Name}/connect`, json });
  }
}

/** Resolves with whether the network of that name is the wanted one. Otherwise the name is free. */
async function removeNetworkUnless(engine: NodeEngine, name: string, wanted: 'fence' | 'original'): Promise<boolean> {
  const path = `/networks/${encodeURIComponent(name)}`;
  const found = await engine.find<{ readonly ConfigOnly: boolean }>({ path });
  if (found?.ConfigOnly === (wanted === 'fence')) return true;
  if (found !== undefined) await engine.json({ method: 'DELETE', path });
  return false;
}

async function setRestartPolicy(engine: NodeEngine, id: string, RestartPolicy: object): Promise<void> {
  await engine.json({ method: 'POST', path: `/containers/${id}/update`, json: { RestartPolicy } });
}

/** What the dependent waits for in the other container, if anything. */
function conditionOf(dependent: Container, other: Container): string | undefined {
  const entries = (dependent.Config.Labels[COMPOSE_LABELS.dependsOn] ?? '').split(',').map((one) => one.split(':'));
  const found = entries.find(([service]) => service === other.Config.Labels[COMPOSE_LABELS.service]);
  return found && (found[1] ?? 'service_started');
}

/** Calls `act` on each container, as many at a time as the order allows. Rejects only once all calls have ended. */
async function inOrder(
  containers: readonly Container[],
  comesAfter: (one: Container, other: Container) => boolean,
  act: (one: Container) => Promise<void>,
): Promise<void> {
  const begun = new Map<Container, Promise<void>>();
  const begin = (one: Container): Promise<void> => {
    const earlier = (): Promise<unknown> =>
      Promise.all(containers.filter((other) => comesAfter(one, other)).map(begin));
    if (!begun.has(one))
      begun.set(
        one,
        earlier().then(() => act(one)),
      );
    return begun.get(one) as Promise<void>;
  };
  await settled(containers.map(begin));
}

/** As Promise.all, but a failure waits for the others, so that going back does not race with them. */
export async function settled<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
