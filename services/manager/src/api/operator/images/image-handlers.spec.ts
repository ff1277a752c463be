import type { Node, NodeAnswer } from '@skep/contracts';
import { aNode, anId, aService } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../../testing/control-fixture.ts';
import { MemoryReplicatedStore } from '../../../../testing/memory-replicated-store.ts';
import { createImageHandlers } from './image-handlers.ts';

const FOUND = { digest: `sha256:${'a'.repeat(64)}`, platforms: [] };
const STORED = { registry: 'lab.test:5000', registryAuth: 'stored' };

function node(name: string, role: Node['role'], state = 'ready'): Node {
  return aNode({ id: anId(name), role, description: { hostname: name }, status: { state } });
}

function cluster(nodes: readonly Node[], answers: Record<string, Partial<NodeAnswer>>) {
  const store = new MemoryReplicatedStore();
  const service = { ...aService({ spec: { annotations: { name: 'web' } } }), registryCredentials: STORED };
  store.seed(
    { action: 'create', kind: 'service', object: service },
    ...nodes.map((object) => ({ action: 'create', kind: 'node', object }) as const),
  );
  const asked: string[] = [];
  const comparisons = [];
  const handlers = createImageHandlers({
    store,
    clock: new VirtualClock(),
    askNode: async (nodeId, inquiry) => {
      const name = store.view.get('node', nodeId)?.description?.hostname ?? '';
      if (inquiry.kind === 'find-image') asked.push(`${name} ${inquiry.registryAuth}`.trim());
      comparisons.push(inquiry.comparison);
      if (answers[name] === undefined) throw new RpcError('unavailable', 'No session.');
      return { questionId: '', error: '', ...answers[name] };
    },
  });
  const resolve = (image = 'lab.test:5000/web:1', more = {}) =>
    handlers.resolveImage({ ...more, image, serviceName: 'web' }, aCall());
  return { asked, comparisons, resolve };
}

describe('resolving a tag', () => {
  it('asks managers first, gives credentials only to them, and skips nodes that are down', async () => {
    const nodes = [node('a', 'worker', 'down'), node('b', 'worker'), node('m', 'manager')];
    const { asked, resolve } = cluster(nodes, { b: { foundImage: FOUND } });
    expect(await resolve()).toEqual(FOUND);
    expect(asked).toEqual(['m stored', 'b']);
  });

  it("keeps a service's credentials from another registry", async () => {
    const { asked, resolve } = cluster([node('m', 'manager')], { m: { foundImage: FOUND } });
    await resolve('other.test/web:1');
    expect(asked).toEqual(['m']);
  });

  it('compares two digests for the platforms of all nodes, also those that are down', async () => {
    const platform = { os: 'linux', architecture: 'arm64' };
    const nodes = [
      node('a', 'manager'),
      node('b', 'worker'),
      aNode({ id: anId('c'), status: { state: 'down' }, description: { platform } }),
    ];
    const { comparisons, resolve } = cluster(nodes, { a: { foundImage: FOUND } });
    const { digest } = FOUND;
    await resolve(`web:1@${digest}`, { comparedDigest: digest });
    expect(comparisons).toEqual([{ digest, platforms: [nodes[0].description.platform, platform] }]);
    await expect(resolve(`web:1@${digest}`, { comparedDigest: '1' })).rejects.toThrow('A comparison needs');
  });

  it('says why it cannot', async () => {
    const refused = cluster([node('m', 'manager')], { m: { error: 'manifest unknown' } });
    await expect(refused.resolve()).rejects.toThrow('node m: manifest unknown');
    await expect(refused.resolve('no image')).rejects.toMatchObject({ code: 'invalid-argument' });
    await expect(cluster([], {}).resolve()).rejects.toThrow('no ready node');
  });
});
