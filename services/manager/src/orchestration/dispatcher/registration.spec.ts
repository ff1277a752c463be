import type { NodeDescription, NodeStatus } from '@skep/contracts';
import { PREVIOUS_RELEASE, Store } from '@skep/store';
import { aCluster, aNetwork, aNode } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import type { NodeReport } from './node-reports.ts';
import { registrationOf, reportOf } from './registration.ts';

const NOW_MS = 5_000;
const READY: NodeStatus = {
  state: 'ready',
  message: '',
  address: '10.0.0.1',
  ipv6Address: 'fd00::1',
  sinceAtMs: 1_000,
};
const node = aNode({ id: 'n1', status: READY, description: { skepVersion: PREVIOUS_RELEASE.version } });
const attachable = aNetwork({ id: 'open', spec: { attachable: true } });
const closed = aNetwork({ id: 'closed', spec: { annotations: { name: 'closed' }, attachable: false } });

function aStore(): Store {
  const store = new Store();
  const actions = [
    { action: 'create', kind: 'node', object: node },
    { action: 'create', kind: 'network', object: attachable },
    { action: 'create', kind: 'network', object: closed },
  ] as const;
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  return store;
}

function described(problem?: string): NodeDescription {
  if (node.description === undefined) throw new Error('a node that was made has a description');
  const { engine } = node.description;
  return { ...node.description, engine: problem === undefined ? engine : { ...engine, problem } };
}

describe('a node that registers', () => {
  it('keeps its WireGuard keys until its new worker reports them', () => {
    const store = aStore();
    let index = 1;
    const keysAfter = (description) => {
      const change = registrationOf(store, 'n1', { description, advertiseAddress: '10.0.0.1' }, NOW_MS);
      store.apply((index += 1), { ...change, atMs: NOW_MS });
      return store.get('node', 'n1').description.encryption?.keys;
    };
    const keys = [{ slot: 0, publicKey: 'key', listenPort: 7790 }];
    expect(keysAfter({ ...described(), encryption: { keys, problem: '' } })).toEqual(keys);
    expect(keysAfter(described())).toEqual(keys);
    expect(reportOf(store, 'n1', { kind: 'description-changed', description: described() })).toBeUndefined();
    expect(keysAfter({ ...described(), encryption: { keys: [], problem: 'no wg' } })).toEqual([]);
  });

  it("must use the cluster's reserved range", () => {
    const store = aStore();
    const reserved = { reservedRange: '10.200.0.0/14' };
    const actions = [{ action: 'create', kind: 'cluster', object: { ...aCluster(), ...reserved } }];
    store.apply(2, { preconditions: [], actions, atMs: 2 });
    const register = (description) => registrationOf(store, 'n1', { description, advertiseAddress: '' }, NOW_MS);
    expect(() => register(described())).toThrow("does not use the cluster's reserved range");
    expect(register({ ...described(), ...reserved }).actions).toHaveLength(1);
  });

  it('has its stored addresses replaced by those that it registers with', () => {
    const register = { description: described(), advertiseAddress: '10.0.0.2' };
    const [action] = registrationOf(aStore(), 'n1', register, NOW_MS).actions;
    const status = { state: 'ready', message: '', address: '10.0.0.2', sinceAtMs: NOW_MS };
    expect(action).toMatchObject({ object: { status } });
    expect(action).not.toHaveProperty('object.status.ipv6Address');
  });
});

describe("a node's report", () => {
  const attachment = (networkId: string) => ({
    networkId,
    containerId: 'c',
    name: 'c',
    address: '10.64.0.9',
    aliases: [],
  });

  it("keeps the node's addresses and the time at which it became ready", () => {
    const report: NodeReport = { kind: 'description-changed', description: described('the engine is away') };
    const status = { ...READY, message: 'the engine is away' };
    expect(reportOf(aStore(), 'n1', report)?.actions).toMatchObject([
      { action: 'update', kind: 'node', object: { description: report.description, status } },
    ]);
  });

  it('records container attachments only for attachable networks', () => {
    const attachments = [attachment(attachable.id), attachment(closed.id)];
    expect(reportOf(aStore(), 'n1', { kind: 'container-attachments', attachments })?.actions).toMatchObject([
      { object: { containerAttachments: [attachment(attachable.id)] } },
    ]);
  });

  it.each<{ name: string; nodeId: string; report: NodeReport }>([
    { name: 'already stored', nodeId: 'n1', report: { kind: 'description-changed', description: described() } },
    { name: 'of a node that was removed', nodeId: 'n2', report: { kind: 'container-attachments', attachments: [] } },
  ])('changes nothing if it is $name', ({ nodeId, report }) => {
    expect(reportOf(aStore(), nodeId, report)).toBeUndefined();
  });
});
