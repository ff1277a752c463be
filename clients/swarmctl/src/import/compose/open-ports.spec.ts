import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { listWantedPorts, parseListeners } from './open-ports.ts';

it.each([
  ['any address', 'tcp', '00000000', true],
  ["the container's address", 'tcp', '020011AC', true],
  ['any IPv6 address', 'tcp6', '0'.repeat(32), true],
  ['127.0.0.1', 'tcp', '0100007F', false],
  ['::ffff:127.0.0.1', 'tcp6', '0000000000000000FFFF00000100007F', false],
  ['::1', 'tcp6', '00000000000000000000000001000000', false],
])('a socket that listens on %s', (_, table, address, isOpen) => {
  const peer = `${'0'.repeat(address.length)}:0000`;
  const line = `/node/42/net/${table}:   0: ${address}:1F90 ${peer} 0A 00000000:00000000 00\n`;
  expect(parseListeners(line)).toEqual(isOpen ? [{ pid: 42, port: 8080 }] : []);
});

it.each([
  ['the same port', [80], { publishedPort: 8080, targetPort: 80 }, [80]],
  ['another published port', [80], { publishedPort: 9090, targetPort: 80 }, [80]],
  ['another target', [80], { publishedPort: 8080, targetPort: 3000 }, [3000]],
  ['a new port', [80], { publishedPort: 9090, targetPort: 3000 }, []],
  ['UDP', [80], { publishedPort: 8080, targetPort: 80, protocol: 'udp' }, []],
  ['a port that was closed', [], { publishedPort: 8080, targetPort: 80 }, []],
])('the ports that an import awaits, with %s in the file', (_, open, port, wanted) => {
  const HostConfig = { PortBindings: { '80/tcp': [{ HostIp: '', HostPort: '8080' }] } };
  const project = { containers: [{ service: 'shop_web', HostConfig }] };
  const { spec } = aService({ spec: { annotations: { name: 'shop_web' }, endpoint: { ports: [port] } } });
  expect(listWantedPorts(project, [spec], { shop_web: open }).map((one) => one.port)).toEqual(wanted);
});
