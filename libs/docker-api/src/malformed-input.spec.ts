import { aNode } from '@skep/objects/testing';
import { checkParser, malformedJson, malformedText, malformedValue } from '@skep/testing/malformed';
import { it } from 'vitest';
import { parseApiVersion } from './api-version.ts';
import { BodyFields } from './containers/body-fields.ts';
import { CreateRequest, parseContainerName } from './containers/create-request.ts';
import { requestedPorts } from './containers/port-bindings.ts';
import { DockerError } from './docker-error.ts';
import { parseTimestamp, toClusterEvent } from './events/engine-events.ts';
import { parseUntil } from './images/until.ts';
import { parseFilters } from './query.ts';
import { parseClusterUpdate, parseSwarmInit, parseSwarmJoin, parseSwarmUnlock } from './swarm/cluster.ts';
import { parseFileSpec } from './swarm/file.ts';
import { parseLogOptions } from './swarm/logs.ts';
import { parseVersion } from './swarm/meta.ts';
import { parseNetworkSpec } from './swarm/network.ts';
import { parseNodeUpdate } from './swarm/node.ts';
import { parseRegistryAuth } from './swarm/service.ts';

const RAFT = { SnapshotInterval: 1, KeepOldSnapshots: 1, ElectionTick: 10, HeartbeatTick: 1 };
const NAMED = { Name: 'a', Labels: { a: 'b' } };
const SPEC = {
  ...NAMED,
  Raft: RAFT,
  Dispatcher: { HeartbeatPeriod: 5e9 },
  EncryptionConfig: { AutoLockManagers: true },
};
const PORTS = { ExposedPorts: { '80/tcp': {} }, HostConfig: { PortBindings: { '80/tcp': [{ HostPort: '80' }] } } };
const CONTAINER = {
  Image: 'web',
  Env: ['constraint:node==a'],
  HostConfig: {
    Binds: ['a:/b'],
    Links: ['a:b'],
    Mounts: [{ Type: 'volume', Source: 'v' }],
    LogConfig: { Type: 'local' },
  },
  NetworkingConfig: { EndpointsConfig: { bridge: { Aliases: ['a'] } } },
};
const TIMES = ['10m', '1700000000.5', '2026-01-02T03:04:05.6+01:00'];

it.each([
  [
    'swarm init',
    { ListenAddr: 'a', DefaultAddrPool: ['10.0.0.0/8'], Spec: SPEC },
    (body) => parseSwarmInit(body, RAFT),
  ],
  ['swarm update', SPEC, (body) => parseClusterUpdate(body, RAFT)],
  ['swarm join', { RemoteAddrs: ['a:1'], JoinToken: 't' }, parseSwarmJoin],
  ['swarm unlock', { UnlockKey: 'k' }, parseSwarmUnlock],
  ['secret', { ...NAMED, Data: 'YQ==', Templating: { Name: 'golang' } }, parseFileSpec],
  ['network', { ...NAMED, Driver: 'overlay', IPAM: { Config: [{ Subnet: '10.0.0.0/24' }] } }, parseNetworkSpec],
  ['node', { Labels: { a: 'b' }, Role: 'worker', Availability: 'drain' }, (body) => parseNodeUpdate(body, aNode())],
  ['container create', CONTAINER, (body) => new CreateRequest(body, [])],
  ['container ports', PORTS, (body) => requestedPorts(new BodyFields(body), [])],
])('reads any %s body, or throws a DockerError', (_name, sample, parse) => {
  parse(sample);
  return checkParser(malformedValue(sample), parse, DockerError);
});

it.each([
  ['filters', malformedJson({ label: { 'a=b': true } }, { name: ['a'] }), (text) => parseFilters(text)],
  ['API version', malformedText('1.43'), parseApiVersion],
  ['object version', malformedText('12'), (text) => parseVersion('node', text)],
  ['container name', malformedText('/web.1'), parseContainerName],
  ['event time', malformedText(...TIMES), (text) => parseTimestamp('since', text)],
  ['prune time', malformedText(...TIMES), (text) => parseUntil(text, 0)],
  ['log query', malformedText('stdout=1&since=1.5&tail=10'), (text) => parseLogOptions(new URLSearchParams(text), 0)],
  [
    'registry header',
    malformedJson({ username: 'a', password: 'b' }),
    (text) => parseRegistryAuth(Buffer.from(text).toString('base64'), 'web'),
  ],
  [
    'engine event',
    malformedJson({ Type: 'network', Action: 'create', Actor: { ID: 'a', Attributes: { name: 'n' } }, timeNano: 1 }),
    (line) => toClusterEvent(line, { nodeId: 'n', nodeName: 'n', networks: new Map() }),
  ],
])('reads any %s, or throws a DockerError', (_name, inputs, parse) => checkParser(inputs, parse, DockerError));
