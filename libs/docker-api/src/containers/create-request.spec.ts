import { withoutStartupDns } from '@skep/objects';
import { aNetwork, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { NetworkNames } from './container-networks.ts';
import { presentSummary } from './container-view.ts';
import { CreateRequest, parseContainerName } from './create-request.ts';

const NETWORKS = [
  aNetwork(),
  aNetwork({ id: anId('front'), spec: { annotations: { name: 'shop_front' }, attachable: true } }),
  aNetwork({ id: anId('back'), spec: { annotations: { name: 'shop_back' }, attachable: true } }),
];
const read = (HostConfig: object, more: object = {}) =>
  new CreateRequest({ Image: 'web', HostConfig, ...more }, NETWORKS);

describe('a create request', () => {
  it('tells named volumes from anonymous ones and bind mounts', () => {
    const Mounts = [{ Type: 'volume', Source: 'logs' }, { Type: 'volume' }, { Type: 'tmpfs' }];
    expect(read({ Binds: ['data:/d:rw', '/anonymous'], Mounts })).toMatchObject({
      volumes: ['data', 'logs'],
      hasBindMount: false,
    });
    expect(read({ Binds: ['/src:/src'] }).hasBindMount).toBe(true);
    expect(read({ Mounts: [{ Type: 'bind', Source: '/src' }] }).hasBindMount).toBe(true);
  });

  it('names the containers that must share its node', () => {
    const config = { PidMode: 'container:one', VolumesFrom: ['two:ro'], Links: ['three:alias'] };
    expect(read(config, { Env: ['affinity:container==zero'] }).neighbours).toEqual(['zero', 'one', 'two', 'three']);
    expect(read({ NetworkMode: 'shop_front', Links: ['three:alias'] }).neighbours).toEqual([]);
  });

  it("gives the engine the network mode's endpoint by name, and keeps what it does not know", () => {
    const EndpointsConfig = { shop_back: {}, shop_front: { Aliases: ['web'], MacAddress: '02:00:00:00:00:01' } };
    const more = { NetworkingConfig: { EndpointsConfig }, Env: ['A=1', 'constraint:node==a'], Future: 1 };
    const request = read({ NetworkMode: anId('front'), Dns: ['192.0.2.1'] }, more);
    expect(request.endpoints.map(({ name }) => name)).toEqual(['shop_front', 'shop_back']);
    expect(request.engineBody([], 41)).toEqual({
      Image: 'web',
      Env: ['A=1'],
      Future: 1,
      MacAddress: '02:00:00:00:00:01',
      HostConfig: {
        NetworkMode: 'shop_front',
        Dns: ['10.64.0.1', '::ffff:a40:1', '192.0.2.1'],
        DnsSearch: ['skep.internal'],
        DnsOptions: ['ndots:1'],
      },
      NetworkingConfig: { EndpointsConfig: { shop_front: { ...EndpointsConfig.shop_front, NetworkID: '' } } },
    });
  });

  it.each([
    [41, ['10.64.0.1', '::ffff:a40:1', '192.0.2.1']],
    [45, ['10.64.0.1', '192.0.2.1']],
  ])('with API 1.%i has the DNS servers %j', (api, nameservers) => {
    const request = read({ NetworkMode: 'shop_front', Dns: ['192.0.2.1'] });
    const { Dns, DnsSearch, DnsOptions } = request.engineBody([], api).HostConfig;
    expect(Dns).toEqual(nameservers);
    expect(withoutStartupDns({ nameservers: Dns, search: DnsSearch, options: DnsOptions }).nameservers).toEqual([
      '192.0.2.1',
    ]);
  });

  it("gives the engine a network's private name, and the client its own", () => {
    const spec = { annotations: { name: 'proxy' }, attachable: true };
    const network = aNetwork({ id: anId('proxy'), spec, privateEngineName: true });
    const engineName = `skep-${network.id.slice(0, 12)}`;
    const request = new CreateRequest({ Image: 'web', HostConfig: { NetworkMode: 'proxy' } }, [network]);
    const body = request.engineBody([], 44);
    expect(body).toMatchObject({
      HostConfig: { NetworkMode: engineName },
      NetworkingConfig: { EndpointsConfig: { [engineName]: {} } },
    });
    const summary = { HostConfig: body.HostConfig, NetworkSettings: { Networks: { [engineName]: {} } } };
    expect(presentSummary(summary, new NetworkNames([network]))).toMatchObject({
      HostConfig: { NetworkMode: 'proxy' },
      NetworkSettings: { Networks: { proxy: { NetworkID: network.id } } },
    });
  });

  it.each([
    [{ Memory: 600, NanoCpus: 2e9 }, 0],
    [{ Memory: 600, MemoryReservation: 200 }, 200],
  ])('with %j reserves %i bytes and no CPU', (config, memoryBytes) => {
    expect(read(config).spec([])).toMatchObject({ nanoCpus: 0, memoryBytes });
  });

  it('publishes each exposed port once, and none on the host network', () => {
    const config = { PublishAllPorts: true, PortBindings: { '80/tcp': [{ HostIp: '0.0.0.0', HostPort: '0' }] } };
    const request = read(config, { ExposedPorts: { '53/udp': {}, 443: {} } });
    const ports = request
      .spec(['80/tcp', '443/tcp'])
      .ports.map((port, at) => ({ ...port, publishedPort: 61_000 + at }));
    expect(request.engineBody(ports, 47)['HostConfig']).toEqual({
      PublishAllPorts: true,
      PortBindings: {
        '80/tcp': [{ HostIp: '0.0.0.0', HostPort: '61000' }],
        '443/tcp': [{ HostIp: '', HostPort: '61001' }],
        '53/udp': [{ HostIp: '', HostPort: '61002' }],
      },
    });
    expect(read({ ...config, NetworkMode: 'host' }).spec([]).ports).toEqual([]);
  });

  it.each([
    [{ Binds: 'data:/d' }, {}, 'HostConfig.Binds must be a list'],
    [{ MemoryReservation: '1g' }, {}, 'HostConfig.MemoryReservation must be an integer'],
    [{ PortBindings: { '80/icmp': [{}] } }, {}, 'invalid port specification: "80/icmp"'],
    [{ NetworkMode: 'skep' }, {}, 'network skep not manually attachable'],
    [{}, { Env: ['affinity:image==web'] }, 'only affinity:container==NAME is supported'],
    [{}, { Image: '' }, 'Image is required'],
  ])('refuses %j %j', (config, more, message) => {
    expect(() => read(config, more).spec([])).toThrow(message);
  });

  it('takes the names that an engine takes', () => {
    expect(parseContainerName('/a.b')).toBe('a.b');
    for (const name of ['a', '-ab', 'a/b', ''])
      expect(() => parseContainerName(name)).toThrow('Invalid container name');
  });
});
