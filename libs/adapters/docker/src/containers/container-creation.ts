import { TASK_ID_LABEL } from '@skep/objects';
import { type ContainerCreation, type ContainerInspection, type ContainerNetwork, EngineError } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import { toContainerBody } from './container-body.ts';
import { withEarlyProbes } from './early-probes.ts';
import { toEndpointConfig } from './endpoint-body.ts';
import { type EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { pathSegment } from '../api/engine-http.ts';
import type { CreatedJson, ImageJson } from '../api/engine-json.ts';
import { toTraits } from '../api/engine-traits.ts';
import { type LogLimit, withLogLimit } from '../logs/log-limit.ts';
import { confinementWarnings, rejectUnsupportedOptions } from './unsupported-options.ts';

/** Creating waits for disks and for volume drivers. */
const CREATE_DEADLINE_MS = 120_000;

export interface CreationDependencies {
  readonly api: EngineApi;
  readonly logLimit: LogLimit;
  readonly logOptionsOf: (id: string, signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
  readonly inspectImage: (image: string, signal: AbortSignal) => Promise<ImageJson | undefined>;
  readonly warn: (warning: string) => void;
  readonly inspect: (id: string, signal: AbortSignal) => Promise<ContainerInspection | undefined>;
  readonly remove: (id: string, signal: AbortSignal) => Promise<void>;
}

/**
 * Creates a container on all its networks, or completes the one that an interrupted attempt left for the same task.
 * Returns its id.
 */
export async function createContainer(
  parts: CreationDependencies,
  creation: ContainerCreation,
  signal: AbortSignal,
): Promise<string> {
  const { minor } = await parts.api.version(signal);
  const info = await parts.api.recentInfo(signal);
  const traits = toTraits(minor, info);
  rejectUnsupportedOptions(creation, traits);
  const image = await parts.inspectImage(creation.spec.image, signal);
  const limited = await parts.logLimit.apply(creation, info.LoggingDriver);
  const takesAllNetworks = minor >= API_SINCE.endpointsAtCreation;
  const reply = await parts.api.call({
    method: 'POST',
    path: '/containers/create',
    query: { name: creation.name },
    body: toContainerBody(withEarlyProbes(limited ?? creation, image?.Config, minor), traits),
    lane: 'call',
    deadlineMs: CREATE_DEADLINE_MS,
    signal,
  });
  if (reply.status === 201) {
    const { Id: id, Warnings: warnings } = parseReply<CreatedJson>(reply);
    if (limited === undefined && !parts.logLimit.learn(await parts.logOptionsOf(id, signal))) {
      // The log options of a container cannot be changed.
      await parts.remove(id, signal);
      return await createContainer(parts, withLogLimit(creation), signal);
    }
    for (const warning of [...(warnings ?? []), ...confinementWarnings(creation.spec, traits)]) parts.warn(warning);
    if (!takesAllNetworks) await connect(parts.api, id, creation.networks.slice(1), signal);
    return id;
  }
  const failure = toEngineError(reply, `create container "${creation.name}"`);
  // A missing network or volume driver is a 404 too.
  if (reply.status === 404 && (await parts.inspectImage(creation.spec.image, signal)) === undefined) {
    throw new EngineError('image-not-found', failure.message, 'terminal');
  }
  if (reply.status !== 409) throw failure;
  const adopted = await findOwn(parts, creation, failure, signal);
  const missing = creation.networks.filter((network) => !(network.name in adopted.addresses));
  if (takesAllNetworks && missing.length > 0 && adopted.status === 'created') {
    // Left half connected before the engine or the worker was upgraded. Connecting now would lose the MAC addresses.
    await parts.remove(adopted.id, signal);
    return await createContainer(parts, creation, signal);
  }
  await connect(parts.api, adopted.id, missing, signal);
  return adopted.id;
}

/** The container that holds the name, if it is the same task's. Throws `conflict` if not. */
async function findOwn(
  parts: CreationDependencies,
  creation: ContainerCreation,
  conflict: EngineError,
  signal: AbortSignal,
): Promise<ContainerInspection> {
  const taskId = creation.labels[TASK_ID_LABEL];
  if (taskId === undefined) throw conflict;
  const holder = await parts.inspect(creation.name, signal);
  // Gone between the two calls: the name is free again, so the same creation may work.
  if (holder === undefined) throw new EngineError('conflict', conflict.message, 'temporary');
  if (holder.labels[TASK_ID_LABEL] !== taskId) throw conflict;
  return holder;
}

async function connect(
  api: EngineApi,
  id: string,
  networks: readonly ContainerNetwork[],
  signal: AbortSignal,
): Promise<void> {
  const { minor } = await api.version(signal);
  for (const network of networks) {
    const reply = await api.call({
      method: 'POST',
      path: `/networks/${pathSegment(network.name)}/connect`,
      body: { Container: id, EndpointConfig: toEndpointConfig(network, minor) },
      lane: 'call',
      deadlineMs: CREATE_DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, `connect container ${id} to network "${network.name}"`);
  }
}
