import { removeStacks } from '@skep/deploy';
import { emptyServiceSpec, STACK_LABEL } from '@skep/objects';
import { aNode } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, operatorApiOf } from '../../../../testing/control-fixture.ts';

const ON = { page: '', allowedAddresses: [] };
const LARGEST = { ...ON, page: 'é'.repeat(12 * 1024) };

async function cluster() {
  const { dependencies, store } = controlFixture();
  const constraints = ['node.hostname!=first'];
  const proxy = { enabled: true, email: '', constraints, trustedProxies: [], accessLog: false };
  store.seed({ action: 'update', kind: 'cluster', object: { ...store.view.cluster(), proxy } });
  for (const role of ['operator', 'viewer']) {
    const spec = { annotations: { name: role, labels: {} }, role, stacks: ['shop'] };
    store.seed({ action: 'create', kind: 'user', object: { id: role, spec, certificateFingerprint: '' } });
  }
  let made = 0;
  const random = { ...dependencies.random, objectId: () => String((made += 1)).padStart(25, 'x') };
  const leader = { indexes: undefined };
  const api = operatorApiOf({ ...dependencies, random }, { proxyIndexes: () => leader.indexes });
  const client = (service, userId) => {
    const call = aCall(userId && { caller: { kind: 'user', userId, fingerprint: '', address: 'a:1' } });
    return Object.fromEntries(Object.entries(api[service]).map(([name, run]) => [name, (given) => run(given, call)]));
  };
  const create = (stack) => {
    const annotations = { name: `${stack}_web`, labels: { [STACK_LABEL]: stack } };
    const routes = { items: [{ host: `${stack}.test`, path: '', stripPrefix: false, allowedAddresses: [] }] };
    return client('Control').createService({ spec: { ...emptyServiceSpec('', 'web:1'), annotations, routes } });
  };
  for (const stack of ['shop', 'blog']) await create(stack);
  return {
    client,
    create,
    leader,
    set: (stack, maintenance, userId) => client('Stacks', userId).setMaintenance({ stack, maintenance }),
    listed: async (userId) =>
      (await client('Problems', userId).listProblems({})).maintenances?.items.map(({ stack }) => stack) ?? [],
    addNode: (id, state) => {
      const description = { hostname: id, proxy: { problem: '', serving: true } };
      const object = aNode({ id, description, status: { state, address: '10.0.0.1' } });
      store.seed({ action: 'create', kind: 'node', object });
    },
  };
}

describe("a stack's maintenance", () => {
  it("is changed by the stack's operators, and shown to its viewers", async () => {
    const { set, listed, client } = await cluster();
    const denied = { code: 'permission-denied' };
    await set('blog', ON);
    await expect(set('shop', ON, 'viewer')).rejects.toMatchObject(denied);
    await expect(set('blog', undefined, 'operator')).rejects.toMatchObject(denied);
    await expect(client('Stacks', 'viewer').getMaintenance({ stack: 'blog' })).rejects.toMatchObject(denied);
    await set('shop', ON, 'operator');
    expect(await listed('viewer')).toEqual(['shop']);
    await set('shop', undefined, 'operator');
    expect(await listed()).toEqual(['blog']);
  });

  it.each([
    ['shop', { ...ON, page: `${LARGEST.page}x` }, 'at most 24576 bytes'],
    ['shop', { ...ON, allowedAddresses: ['::1/129'] }, 'an IP address or a CIDR'],
    ['shpo', ON, 'was not found'],
    ['shpo', undefined, 'was not found'],
  ])('refuses invalid request %#', async (stack, maintenance, message) => {
    const { set, listed } = await cluster();
    await expect(set(stack, maintenance)).rejects.toThrow(message);
    expect(await listed()).toEqual([]);
  });

  it('limits all pages together, but still takes a replacement and the default page', async () => {
    const { set, create } = await cluster();
    for (let at = 0; at < 42; at += 1) await create(`s${at}`).then(() => set(`s${at}`, LARGEST));
    await expect(set('shop', LARGEST)).rejects.toMatchObject({ code: 'resource-exhausted' });
    await set('s0', { ...LARGEST, allowedAddresses: ['::1'] });
    await set('shop', ON);
  });

  it('names each proxy that is behind or down', async () => {
    const { set, addNode, client, leader } = await cluster();
    addNode('up', 'ready');
    addNode('down', 'down');
    const { versionIndex } = await set('shop', ON);
    const unconfirmed = async () => {
      const answer = await client('Stacks').getMaintenance({ stack: 'shop', versionIndex });
      return Object.fromEntries(answer.unconfirmed.map(({ hostname, expected }) => [hostname, expected]));
    };
    expect(await unconfirmed()).toEqual({ up: true, down: false });
    const byNode = new Map([['up', versionIndex - 1]]);
    leader.indexes = { model: versionIndex, byNode, unsavedNodeIds: [] };
    expect(await unconfirmed()).toEqual({ up: true, down: false });
    byNode.set('up', versionIndex);
    expect(await unconfirmed()).toEqual({ down: false });
    leader.indexes.unsavedNodeIds = ['up'];
    expect(await unconfirmed()).toMatchObject({ up: true });
    expect((await set('shop', undefined)).versionIndex).toBeGreaterThan(versionIndex);
  });

  it('outlasts the replacement of all services, and ends with the removal of the stack', async () => {
    const { set, create, client, listed } = await cluster();
    await set('shop', ON);
    await client('Control').removeService({ reference: 'shop_web' });
    expect(JSON.stringify((await create('shop')).warnings)).toContain('maintenance off shop');
    const { routes } = await client('Proxy').listRoutes({});
    expect(routes.filter(({ maintenance }) => maintenance).map(({ stack }) => stack)).toEqual(['shop']);
    const options = { stacks: client('Stacks'), detach: true, onStep: () => {}, clock: { monotonicMs: () => 0 } };
    await removeStacks(client('Control'), ['shop'], options);
    expect(await listed()).toEqual([]);
  });
});
