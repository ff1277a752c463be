/**
 * Fills a directory with the state of a manager that holds a number of running tasks; started by snapshot.ts with both.
 * A process of its own, so that what this takes is not counted as the manager's memory.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { KeyRing, MEMBER_FILE, NodeFileSystem, SegmentedLogStore, writeSealedJson } from '@skep/adapter-log-store';
import { writeState } from '@skep/adapter-manager-state';
import { SystemRandom } from '@skep/adapter-system';
import type { Task } from '@skep/contracts';
import { aCluster, anId, aNode, aService, aTask } from '@skep/objects/testing';
import { FEATURE_LEVEL_SUPPORTED, Store, type StoredObject } from '@skep/store';
import { LONE_MEMBER, DATA_KEY } from './lone-member.ts';

const TASKS_PER_SERVICE = 1_000;
const TASKS_PER_NODE = 200;
const STARTED_AT_MS = Date.UTC(2026, 0, 1);

const [directory = '', countText = ''] = process.argv.slice(2);
const random = new SystemRandom();
const taskCount = Number(countText);
const serviceCount = Math.ceil(taskCount / TASKS_PER_SERVICE);

function numbered(prefix: string, number: number): string {
  return anId(`${prefix}${String(number).padStart(8, '0')}`);
}

/** As it stands after its worker has reported it, with all that makes it differ from others of its service. */
function runningTask(number: number): Task {
  const service = number % serviceCount;
  const createdAtMs = STARTED_AT_MS + service * 1_000;
  const startedAtMs = createdAtMs + 2_000 + (number % 997);
  const appliedAtMs = startedAtMs + 15;
  const networkId = numbered('w', 0);
  const address = `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`;
  return aTask({
    id: random.objectId(),
    meta: { versionIndex: 1 + (number >> 4), createdAtMs, updatedAtMs: appliedAtMs },
    serviceId: numbered('s', service),
    serviceName: `web-${service}`,
    slot: 1 + Math.floor(number / serviceCount),
    nodeId: numbered('n', Math.floor(number / TASKS_PER_NODE)),
    spec: {
      container: {
        image: `registry.example/team/web-${service}:1.27`,
        env: ['DATABASE=db', 'LEVEL=info'],
        labels: { team: 'web' },
      },
      networks: [{ target: networkId, aliases: [] }],
    },
    status: {
      state: 'running',
      timestampMs: startedAtMs,
      appliedAtMs,
      message: 'started',
      container: { containerId: String(number).padStart(64, '0'), pid: 1_000 + (number % 30_000) },
      runningSinceMs: appliedAtMs,
    },
    networks: [{ networkId, address, aliases: [] }],
  });
}

function* objects(): Generator<StoredObject> {
  const nodeCount = Math.ceil(taskCount / TASKS_PER_NODE);
  yield { kind: 'cluster', object: aCluster({ featureLevel: FEATURE_LEVEL_SUPPORTED }) };
  for (let at = 0; at < nodeCount; at++) yield { kind: 'node', object: aNode({ id: numbered('n', at) }) };
  for (let at = 0; at < serviceCount; at++) {
    const object = aService({ id: numbered('s', at), spec: { annotations: { name: `web-${at}` } } });
    yield { kind: 'service', object };
  }
  for (let at = 0; at < taskCount; at++) yield { kind: 'task', object: runningTask(at) };
}

const raftDirectory = join(directory, 'raft');
await mkdir(raftDirectory, { recursive: true });
const logStore = new SegmentedLogStore({ directory: join(raftDirectory, 'log'), dataKey: DATA_KEY });
await logStore.recover();
const index = 1 + taskCount;
const store = Store.of(index, objects()).exportSnapshot();
const meta = { index, term: 1, confState: { voters: [LONE_MEMBER.raftId], learners: [] } };
const staged = await logStore.stageSnapshot(meta, writeState({ members: [LONE_MEMBER], store }));
await logStore.installSnapshot(staged, { term: 1, vote: '', commit: index });
await logStore.close();
const file = { raftId: LONE_MEMBER.raftId, origin: 'joined', members: [LONE_MEMBER] };
await writeSealedJson(new NodeFileSystem(), join(raftDirectory, MEMBER_FILE), KeyRing.of(DATA_KEY).current, file);
