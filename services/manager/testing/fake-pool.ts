import { TransferError } from '@skep/adapter-docker/transfer';
import { BodyFields } from '@skep/docker-api';
import { aCluster, aNetwork, aNode, anId } from '@skep/objects/testing';
import { VirtualClock } from '@skep/testing';
import { onTestFinished } from 'vitest';
import { AccessGuard } from '../src/api/operator/access.ts';
import { AuditLog } from '../src/api/audit/audit-log.ts';
import { ContainerController } from '../src/engines/containers/container-controller.ts';
import { createContainer, draftContainer } from '../src/api/engine-operations/containers/create-container.ts';
import type { OperationCall } from '../src/api/engine-operations/operation-call.ts';
import { createVolume } from '../src/api/engine-operations/volumes/volume-changes.ts';
import { scanVolume } from '../src/api/engine-operations/volumes/volume-scan.ts';
import { EngineObserver } from '../src/engines/pool/engine-observer.ts';
import { EnginePool } from '../src/engines/pool/engine-pool.ts';
import { neededImageIds } from '../src/engines/images/image-retention.ts';
import { type ArtifactBackups, ImageSupply } from '../src/engines/images/image-supply.ts';
import { aCall, controlFixture, operatorApiOf } from './control-fixture.ts';
import { FakeEngine } from './fake-engine.ts';
import { MemoryReplicatedStore } from './memory-replicated-store.ts';
import { NO_FAILURES } from './no-failures.ts';
import { silentLogger } from './silent-logger.ts';

export const IMAGE = 'app:1';
export const IMAGE_ID = `sha256:${'a'.repeat(64)}`;

/** A dial for transfers between fake engines. They have no workers to take layers, so their copies are whole. */
export const lacksRoomForLayers = () => Promise.reject(new TransferError('no room for layers', { lacksRoom: true }));

/** A leader with the real operator API and engine clients, over the fake engines of the nodes "one" and "two". */
export function fakePool() {
  const clock = new VirtualClock();
  const logger = silentLogger();
  const store = new MemoryReplicatedStore(clock);
  const engines = { one: new FakeEngine('one'), two: new FakeEngine('two') };
  store.seed(
    { action: 'create', kind: 'network', object: aNetwork() },
    { action: 'create', kind: 'cluster', object: aCluster() },
  );
  for (const [hostname, engine] of Object.entries(engines)) {
    const object = aNode({ id: anId(hostname), description: { hostname } });
    store.seed({ action: 'create', kind: 'node', object });
    engine.tags.set(IMAGE, IMAGE_ID);
  }
  const nodeId = anId('one');
  const pool = new EnginePool({
    selfNodeId: nodeId,
    nodes: () => store.view.list('node'),
    dial: (target) => (target.nodeId === nodeId ? engines.one : engines.two).dial(),
  });
  const dependencies = { ...controlFixture().dependencies, store, clock, selfNodeId: nodeId };
  /** Every audit record, whichever path made it. */
  const audited: Record<string, string>[] = [];
  const note = (event: string, fields: Record<string, string>) => void (event === 'audit' && audited.push(fields));
  const audit = new AuditLog({
    ...dependencies,
    logger: { ...logger, info: note, warn: note },
    append: async () => {},
  });
  const guard = new AccessGuard({ store, clock, audit });
  const observer = new EngineObserver(pool);
  const api = operatorApiOf(dependencies, { audit, guard, pool, engines: observer });
  const listNames = async (names: readonly string[]) => (await api.Images.listImageNames({ names }, aCall())).names;
  const backups: ArtifactBackups = { restore: async () => undefined };
  const images = new ImageSupply({
    backups,
    dial: lacksRoomForLayers,
    pool,
    clock,
    logger,
    listNames,
    neededIds: () => neededImageIds(store.view),
  });
  const cluster = { nodeId, api, pool, images, guard, audit, store, ownPorts: [4_000] };
  const stopped = new AbortController();
  onTestFinished(() => {
    stopped.abort();
    guard.stop();
    pool.close();
  });

  /** An admin's call. With `dies`, its manager's time stands still, so it never goes on once an engine holds it. */
  const callOf = ({ dies = false } = {}): OperationCall & { warnings: string[]; leave: () => void } => {
    const left = new AbortController();
    const warnings: string[] = [];
    return {
      cluster,
      process: { clock: dies ? new VirtualClock() : clock, logger, dockerApiSocketPath: '/run/skep/docker.sock' },
      context: aCall({ signal: left.signal }),
      principal: { name: 'local', role: 'admin', stacks: [] },
      signal: left.signal,
      apiMinor: 47,
      warn: (given) => void warnings.push(...given),
      warnings,
      leave: () => left.abort(),
    };
  };

  return {
    ...engines,
    clock,
    store,
    cluster,
    audited,
    backups,
    callOf,
    records: () => store.view.list('container'),
    /** The host names of the nodes to which volumes are pinned. */
    pins: () =>
      Object.fromEntries(store.view.list('pin').map((pin) => [pin.id, pin.nodeId === nodeId ? 'one' : 'two'])),
    /** Starts the leader's loop that makes the records agree with the engines. */
    reconcile: () =>
      void new ContainerController({ failures: NO_FAILURES, store, clock, logger, engines: observer }).run(
        stopped.signal,
      ),
    create: async (name: string, { on = 'one', ...body }: Record<string, unknown> = {}, call = callOf()) => {
      const draft = await draftContainer(call, name, {
        Image: IMAGE,
        Env: [`constraint:node==${String(on)}`],
        ...body,
      });
      const { Id } = await createContainer(call, { ...draft, neighbours: [], platform: '' });
      return { engine: pool.engine(anId(String(on))), id: Id };
    },
    createVolume: async (name: string, body: object = {}, call = callOf()) =>
      createVolume(call, await scanVolume(call, name), new BodyFields(body)),
  };
}
