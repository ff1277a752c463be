import { aNetwork, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { parseFilters } from '../query.ts';
import { ClusterEvents, needsEngineEvents } from './cluster-events.ts';
import { formatTimestamp, parseTimestamp, toClusterEvent } from './engine-events.ts';

const web = (replicas: number) => ({
  kind: 'service' as const,
  object: aService({ meta: { updatedAtMs: 1_795_214_355_154 }, spec: { mode: { kind: 'replicated', replicas } } }),
});

describe('a change in the cluster', () => {
  it('says what an update changed, with the exact time', () => {
    const events = new ClusterEvents(new Map());
    events.remember(web(1));
    const text = events.toLine({ action: 'updated', object: web(3) }, 0)?.text ?? '';
    expect(JSON.parse(text)).toMatchObject({ Type: 'service', Action: 'update', scope: 'swarm', time: 1_795_214_355 });
    expect(text).toContain('"Attributes":{"name":"web","replicas.old":"1","replicas.new":"3"}');
    expect(text).toMatch(/"timeNano":1795214355154000000\}\n$/);
    expect(events.toLine({ action: 'created', object: { kind: 'task', object: aTask() } }, 0)).toBeUndefined();
  });

  it.each([
    ['{"type":["service"],"event":["create"],"scope":["swarm"],"service":["we"]}', true, false],
    ['{"type":["container"]}', false, true],
    ['{"event":["remove"]}', false, true],
    ['{"container":["web"]}', false, true],
    ['{"label":["com.docker.compose.project=x"]}', false, true],
  ])('is filtered by %s', (text, isReported, asksEngines) => {
    const filters = parseFilters(text);
    expect(new ClusterEvents(filters).toLine({ action: 'created', object: web(1) }, 0) !== undefined).toBe(isReported);
    expect(needsEngineEvents(filters)).toBe(asksEngines);
  });
});

describe("an engine's event", () => {
  const front = aNetwork({ id: 'pool-id', spec: { annotations: { name: 'front' } } });
  const origin = { nodeId: 'n1', nodeName: 'w1', networks: new Map([['skep-pool-id', front]]) };
  const line = (action: string, name: string) =>
    `{"Type":"network","Action":"${action}","Actor":{"ID":"own","Attributes":{"name":"${name}"}},` +
    '"timeNano":1795214355154825327}';

  it("names its node and the cluster's network, and keeps every digit of its time", () => {
    expect(toClusterEvent(line('connect', 'skep-pool-id'), origin)?.text).toBe(
      '{"Type":"network","Action":"connect","Actor":{"ID":"pool-id","Attributes":' +
        '{"name":"front","node.id":"n1","node.name":"w1"}},"timeNano":1795214355154825327}\n',
    );
  });

  it("is dropped when it is about a gateway network, or a node's copy of a cluster network", () => {
    expect(toClusterEvent(line('create', 'skep-pool-id'), origin)).toBeUndefined();
    expect(toClusterEvent(line('connect', 'skep_gw'), origin)).toBeUndefined();
    expect(toClusterEvent(line('create', 'local'), origin)).toBeDefined();
  });
});

it('reads and writes timestamps to the nanosecond', () => {
  expect(formatTimestamp(parseTimestamp('since', '1795214355.05') ?? 0n)).toBe('1795214355.050000000');
  expect(() => parseTimestamp('since', 'yesterday')).toThrow('invalid value for "since"');
});
