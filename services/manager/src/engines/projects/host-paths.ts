import { randomUUID } from 'node:crypto';
import type { HostPathFinding, HostPathKind, ProjectMount } from '@skep/contracts';
import { READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import { ancestorsOf, hostVolumeOf, isCheckablePath, isSharedFileSystem } from '@skep/objects';
import { DockerError } from '@skep/docker-api';
import type { EnginePool } from '../pool/engine-pool.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

const DEADLINE_MS = 8_000;

/** Prints the kind and the file system of each path. */
const SCRIPT = `
for path; do
  if [ -d "$path" ]; then [ -n "$(find "$path" -mindepth 1 -maxdepth 1 -print -quit)" ] && kind=folder || kind=empty
  elif [ -f "$path" ]; then kind=file; elif [ -e "$path" ]; then kind=special; else kind=missing; fi
  echo "$kind $(stat -f -c %T "$path" 2>/dev/null)"
done`;

/** What the nodes have at the paths. A node that cannot tell is left out. */
export async function inspectHostPaths(
  pool: Pick<EnginePool, 'askAll'>,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<readonly HostPathFinding[]> {
  const { answers } = await pool.askAll(
    async (engine, within) => {
      const lookAt = (some: readonly string[]): Promise<readonly HostPathFinding[]> =>
        inspectPathsOn(engine, some, within).catch(() => []);
      const found = await lookAt(paths);
      const missing = found.filter(({ kind }) => kind === 'missing');
      const above = await lookAt(
        [...new Set(missing.flatMap(({ path }) => ancestorsOf(path)))].filter(isCheckablePath),
      );
      const isBelowShare = (path: string): boolean =>
        above.some((one) => one.isShared && path.startsWith(`${one.path}/`));
      return found.map((one) => (one.kind === 'missing' ? { ...one, isShared: isBelowShare(one.path) } : one));
    },
    signal,
    DEADLINE_MS,
  );
  return answers.flatMap(({ value }) => value);
}

/** Creates the volume that stands for a pinned path. Rejects with DockerError, also if the node lacks the path. */
export async function createHostVolume(
  pool: EnginePool,
  nodeId: string,
  project: ProjectMount,
  signal: AbortSignal,
): Promise<void> {
  const engine = pool.engine(nodeId);
  const [found] = await inspectPathsOn(engine, [project.pin?.path ?? ''], signal);
  if (found?.kind === 'missing') throw new DockerError(409, `node ${engine.name} has no path ${found.path}`);
  await engine.json({ method: 'POST', path: '/volumes/create', json: hostVolumeOf(project), signal });
}

async function inspectPathsOn(
  engine: NodeEngine,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<readonly HostPathFinding[]> {
  if (paths.length === 0) return [];
  const binds = paths.map((source, index) => ({ source, target: `/paths/${index}`, optional: true }));
  const command = ['sh', '-c', SCRIPT, 'paths', ...binds.map(({ target }) => target)];
  const spec = { operationId: randomUUID(), role: 'paths', command, binds, capabilities: READ_CAPABILITIES };
  const { stdout } = await runHelper(
    engine,
    { ...spec, hostUsers: true, isUrgent: true },
    { signal, deadlineMs: DEADLINE_MS },
  );
  const lines = stdout.split('\n');
  return paths.flatMap((path, index) => {
    const [kind, system = ''] = lines[index]?.split(' ') ?? [];
    const isShared = isSharedFileSystem(system);
    return kind ? [{ nodeId: engine.nodeId, path, kind: kind as HostPathKind, isShared }] : [];
  });
}
