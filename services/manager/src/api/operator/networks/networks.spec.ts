import type { NetworkSpec } from '@skep/contracts';
import { emptyNetworkSpec, emptyServiceSpec } from '@skep/objects';
import { aNode, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();

function front(over: Partial<NetworkSpec> = {}): NetworkSpec {
  return { ...emptyNetworkSpec('front'), ...over };
}

function aServiceIn(name: string, ...networks: string[]) {
  const spec = emptyServiceSpec(name, 'nginx');
  return { ...spec, task: { ...spec.task, networks: networks.map((target) => ({ target, aliases: [] })) } };
}

describe('a network', () => {
  it('is made as it was asked for, and waits for its addresses', async () => {
    const { handlers } = controlFixture();
    const { network } = await handlers.createNetwork({ spec: front({ internal: true }) }, call);
    expect(network).toMatchObject({ spec: front({ internal: true }), vni: 0, subnet: '' });
    expect((await handlers.getNetwork({ reference: 'front' }, call)).use).toMatchObject({ services: [], tasks: 0 });
  });

  it('keeps a private engine name outside its spec', async () => {
    const { handlers } = controlFixture();
    const request = { spec: front({ attachable: true }), privateEngineName: true };
    const { network } = await handlers.createNetwork(request, call);
    expect([network.spec, network.privateEngineName]).toEqual([request.spec, true]);
  });

  it.each([
    { name: 'a name that is taken', spec: { annotations: { name: 'skep', labels: {} } }, code: 'already-exists' },
    { name: "another network's subnet", spec: { subnet: '10.64.0.0/24' }, code: 'invalid-argument' },
    { name: 'an unknown option', spec: { driverOptions: { colour: 'red' } }, code: 'invalid-argument' },
  ])('with $name is refused', async ({ spec, code }) => {
    const { handlers } = controlFixture();
    expect((await failureOf(handlers.createNetwork({ spec: front(spec) }, call))).code).toBe(code);
  });

  it("on a node's own route is refused with the node and the route", async () => {
    const { handlers, store } = controlFixture();
    const routes = [{ destination: '192.168.0.0/16', device: 'eth1' }];
    const object = aNode({ id: anId('routed'), description: { hostname: 'w7', routes } });
    store.seed({ action: 'create', kind: 'node', object });
    const { message } = await failureOf(handlers.createNetwork({ spec: front({ subnet: '192.168.3.0/24' }) }, call));
    expect(message).toContain('overlaps the route 192.168.0.0/16 of node w7 (eth1)');
  });

  it('warns of a node that came with a route into it, there and at the node', async () => {
    const { handlers, store } = controlFixture();
    const routes = [{ destination: '10.64.0.0/16', device: 'eth1' }];
    const object = aNode({ id: anId('routed'), description: { hostname: 'w7', routes } });
    store.seed({ action: 'create', kind: 'node', object });
    const warning = 'network "skep" (10.64.0.0/20) overlaps the route 10.64.0.0/16 of node w7 (eth1)';
    expect((await handlers.getNetwork({ reference: 'skep' }, call)).use.warnings).toEqual([warning]);
    expect((await handlers.getNode({ reference: 'w7' }, call)).warnings).toEqual([warning]);
    expect((await handlers.getNode({ reference: 'self' }, call)).warnings).toEqual([]);
  });

  it("with another network's IPv6 subnet is refused, also before that one has it", async () => {
    const { handlers } = controlFixture();
    await handlers.createNetwork({ spec: front({ ipv6: { subnet: 'fd00:70::/64' } }) }, call);
    const annotations = { name: 'back', labels: {} };
    const { message } = await failureOf(
      handlers.createNetwork({ spec: front({ annotations, ipv6: { subnet: 'fd00:70::/60' } }) }, call),
    );
    expect(message).toBe(
      'ipv6.subnet: "fd00:70::/60" is not available: ' +
        'it overlaps network "front" (fd00:70::/64). Choose another subnet.',
    );
  });

  it('changes its labels and nothing else', async () => {
    const { handlers } = controlFixture();
    const { network } = await handlers.createNetwork({ spec: front() }, call);
    const write = { networkId: network.id, versionIndex: network.meta.versionIndex };
    const refused = handlers.updateNetwork({ ...write, spec: front({ internal: true }) }, call);
    expect((await failureOf(refused)).message).toContain('cannot be changed: internal.');
    const labels = { team: 'shop' };
    const spec = front({ annotations: { name: 'front', labels } });
    expect((await handlers.updateNetwork({ ...write, spec }, call)).network.spec.annotations.labels).toEqual(labels);
  });

  it('is not removed while a service is in it, nor when services join it by default', async () => {
    const { handlers } = controlFixture();
    await handlers.createNetwork({ spec: front() }, call);
    await handlers.createService({ spec: aServiceIn('web', 'front') }, call);
    expect((await failureOf(handlers.removeNetwork({ reference: 'front' }, call))).message).toContain('service web');
    expect((await failureOf(handlers.removeNetwork({ reference: 'skep' }, call))).code).toBe('failed-precondition');
    await handlers.removeService({ reference: 'web' }, call);
    await handlers.removeNetwork({ reference: 'front' }, call);
    expect((await failureOf(handlers.getNetwork({ reference: 'front' }, call))).code).toBe('not-found');
  });

  it('is joined and left by a service, which keeps its others', async () => {
    const { handlers } = controlFixture();
    const { network } = await handlers.createNetwork({ spec: front() }, call);
    await handlers.createService({ spec: aServiceIn('web', 'skep') }, call);
    const join = { network: 'front', target: 'web', node: '', aliases: ['www'] };
    const { service } = await handlers.connectNetwork(join, call);
    expect(service?.spec.task.networks).toEqual([
      { target: anId('network'), aliases: [] },
      { target: network.id, aliases: ['www'] },
    ]);
    const left = await handlers.disconnectNetwork({ network: 'skep', target: 'web', node: '' }, call);
    expect(left.service?.spec.task.networks.map(({ target }) => target)).toEqual([network.id]);
    const again = handlers.disconnectNetwork({ network: 'skep', target: 'web', node: '' }, call);
    expect((await failureOf(again)).code).toBe('failed-precondition');
  });

  it('must have IPv6 for a service with a port on an IPv6 address', async () => {
    const { handlers } = controlFixture();
    await handlers.createNetwork({ spec: front() }, call);
    const annotations = { name: 'dual', labels: {} };
    await handlers.createNetwork({ spec: front({ annotations, ipv6: {} }) }, call);
    const port = { name: '', targetPort: 80, publishedPort: 8080, hostAddress: 'fd00::5' };
    const endpoint = { mode: 'vip' as const, ports: [port] };
    const create = (network: string) =>
      handlers.createService({ spec: { ...aServiceIn('web', network), endpoint } }, call);
    expect((await failureOf(create('front'))).message).toBe(
      'endpoint.ports[0].hostAddress: "fd00::5" needs IPv6. Use an IPv4 address, ' +
        'or connect the service to a network with IPv6.',
    );
    await create('dual');
  });

  it('takes containers only when it is attachable', async () => {
    const { handlers } = controlFixture();
    await handlers.createNetwork({ spec: front() }, call);
    const join = handlers.connectNetwork({ network: 'front', target: 'c1', node: 'self', aliases: [] }, call);
    expect((await failureOf(join)).message).toContain('--attachable');
  });
});
