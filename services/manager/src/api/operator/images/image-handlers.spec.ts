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

function node(name: string, role: Node['role'], resolvesImages = true): Node {
  return aNode({ id: anId(name), role, description: { hostname: name, resolvesImages } });
}

function cluster(nodes: readonly Node[], answers: Record<string, Partial<NodeAnswer>>) {
  const store = new MemoryReplicatedStore();
  const service = { ...aService({ spec: { annotations: { name: 'web' } } }), registryCredentials: STORED };
  store.seed(
    { action: 'create', kind: 'service', object: service },
    ...nodes.map((object) => ({ action: 'create', kind: 'node', object }) as const),
  );
  const asked: string[] = [];
  const handlers = createImageHandlers({
    store,
    clock: new VirtualClock(),
    askNode: async (nodeId, inquiry) => {
      const name = store.view.get('node', nodeId)?.description?.hostname ?? '';
      if (inquiry.kind === 'find-image') asked.push(`${name} ${inquiry.registryAuth}`.trim());
      if (answers[name] === undefined) throw new RpcError('unavailable', 'No session.');
      return { questionId: '', error: '', ...answers[name] };
    },
  });
  const resolve = (image = 'lab.test:5000/web:1') => handlers.resolveImage({ image, serviceName: 'web' }, aCall());
  return { asked, resolve };
}

describe('resolving a tag', () => {
  it('asks managers first, gives credentials only to them, and skips older workers', async () => {
    const nodes = [node('a', 'worker', false), node('b', 'worker'), node('m', 'manager')];
    const { asked, resolve } = cluster(nodes, { b: { foundImage: FOUND } });
    expect(await resolve()).toEqual(FOUND);
    expect(asked).toEqual(['m stored', 'b']);
  });

  it("keeps a service's credentials from another registry", async () => {
    const { asked, resolve } = cluster([node('m', 'manager')], { m: { foundImage: FOUND } });
    await resolve('other.test/web:1');
    expect(asked).toEqual(['m']);
  });

  it('says why it cannot', async () => {
    const refused = cluster([node('m', 'manager')], { m: { error: 'manifest unknown' } });
    await expect(refused.resolve()).rejects.toThrow('node m: manifest unknown');
    await expect(refused.resolve('no image')).rejects.toMatchObject({ code: 'invalid-argument' });
    await expect(cluster([], {}).resolve()).rejects.toThrow('no ready node');
  });
});
