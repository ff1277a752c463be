import { buffer } from 'node:stream/consumers';
import { DockerError } from '@skep/docker-api';
import { type Clock, timeoutSignal } from '@skep/ports';
import { ensureHelperImage } from '@skep/helper-containers';
import { execInContainer } from '../../../volumes/backups/commands/task-exec.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';

const READ_DEADLINE_MS = 90_000;
const REMOVAL_DEADLINE_MS = 10_000;
const POLL_MS = 200;
const SECRET_PATH = '/run/secrets/value';

interface SwarmTask {
  readonly Status: {
    readonly State: string;
    readonly Err?: string;
    readonly ContainerStatus?: { readonly ContainerID: string };
  };
}

/**
 * Swarm's API never returns a secret, so a short-lived Swarm service mounts it on `reader`. That has an empty image and
 * the node's own programs, and the value passes through no log and no disk.
 */
export async function readSwarmSecret(
  name: string,
  { manager, reader, clock }: { readonly manager: NodeEngine; readonly reader: NodeEngine; readonly clock: Clock },
  cancelled: AbortSignal,
): Promise<Buffer> {
  const signal = AbortSignal.any([cancelled, timeoutSignal(READ_DEADLINE_MS)]);
  const { ID } = await manager.json<{ ID: string }>({ path: `/secrets/${encodeURIComponent(name)}`, signal });
  const info = await reader.json<{ Architecture: string; Swarm: { NodeID: string } }>({ path: '/info', signal });
  const paths = ['/usr', '/bin', '/lib', ...(info.Architecture === 'x86_64' ? ['/lib64'] : [])];
  const service = `skep-import-${ID}`;
  const json = {
    Name: service,
    TaskTemplate: {
      ContainerSpec: {
        // Swarm does not pull an image that is named by its ID.
        Image: await ensureHelperImage(reader, signal),
        Command: ['/bin/sleep', String(READ_DEADLINE_MS / 1_000)],
        StopSignal: 'SIGKILL',
        Mounts: paths.map((path) => ({ Type: 'bind', Source: path, Target: path, ReadOnly: true })),
        Secrets: [{ SecretID: ID, SecretName: name, File: { Name: SECRET_PATH, UID: '0', GID: '0', Mode: 0o400 } }],
      },
      RestartPolicy: { Condition: 'none' },
      Placement: { Constraints: [`node.id==${info.Swarm.NodeID}`] },
    },
  };
  const remove = (): Promise<unknown> =>
    manager.find({ method: 'DELETE', path: `/services/${service}`, signal: timeoutSignal(REMOVAL_DEADLINE_MS) });
  // Remove the service that a manager may have left if it failed during an earlier attempt.
  await remove();
  try {
    const created = await manager.json<{ ID: string }>({ method: 'POST', path: '/services/create', json, signal });
    const query = { filters: JSON.stringify({ service: [created.ID] }) };
    for (;;) {
      const [task] = await manager.json<SwarmTask[]>({ path: '/tasks', query, signal });
      const { State, Err, ContainerStatus } = task?.Status ?? {};
      if (Err) throw new DockerError(409, `Swarm cannot run a task on node ${reader.name}: ${Err}`);
      if (State === 'running' && ContainerStatus) return await readFile(reader, ContainerStatus.ContainerID, signal);
      await clock.sleep(POLL_MS, signal);
    }
  } finally {
    await remove();
  }
}

async function readFile(engine: NodeEngine, containerId: string, signal: AbortSignal): Promise<Buffer> {
  const exec = await execInContainer(engine, containerId, ['/bin/cat', SECRET_PATH], signal);
  const [data, interruption] = await Promise.all([buffer(exec.stdout), exec.ended]);
  exec.stdin.destroy();
  let code = await exec.exitCode();
  // The engine can record the exit after the output has ended.
  while (interruption === undefined && code === undefined) code = await exec.exitCode();
  if (interruption === undefined && code === 0) return data;
  throw new DockerError(409, `reading it on node ${engine.name} failed: ${interruption?.message ?? exec.errors()}`);
}
