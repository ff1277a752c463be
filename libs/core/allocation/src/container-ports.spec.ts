import type { StandalonePort } from '@skep/contracts';
import { aContainer, anId, aService } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { containerPortConflict, resolveContainerPorts } from './container-ports.ts';
import { PublishedPorts } from './published-ports.ts';

function port(publishedPort: number, more: Partial<StandalonePort> = {}): StandalonePort {
  return { protocol: 'tcp', targetPort: 80, publishedPort, hostAddress: '', ...more };
}

describe('the ports of standalone containers', () => {
  const stopped = aContainer({ state: 'stopped', spec: { ports: [port(65_535), port(8000)] } });
  const view = Store.of(1, [{ kind: 'container', object: stopped }]);

  it.each([
    [
      ['', '0'],
      [61_000, 61_001],
    ],
    [
      ['', '61000'],
      [61_001, 61_000],
    ],
    [['8000'], [8000]],
    [
      ['8000-8002', '8000-8002'],
      [8001, 8002],
    ],
    [['8000-8001', '8000-8001'], 'no free tcp port from 8000 to 8001'],
    [['70000'], 'invalid port specification: "70000"'],
    [['9-8'], 'invalid port specification: "9-8"'],
  ])('resolves %j to %j', (texts, expected) => {
    const resolved = resolveContainerPorts(
      view,
      texts.map((hostPort) => port(0, { hostPort })),
      4_535,
    );
    expect(resolved.kind === 'ports' ? resolved.ports.map((one) => one.publishedPort) : resolved.problem).toEqual(
      expected,
    );
  });

  it.each([
    [{}, 'other', true],
    [{ protocol: 'udp' }, 'node', false],
    [{ hostAddress: '127.0.0.1' }, 'node', true],
    [{ hostAddress: '127.0.0.1' }, 'other', false],
  ] as const)('%j on %s conflicts with a loopback port: %s', (more, node, conflicts) => {
    const holder = aContainer({ spec: { ports: [port(80, { hostAddress: '127.0.0.1' })] } });
    const starting = aContainer({ id: anId('new'), nodeId: anId(node), spec: { ports: [port(80, more)] } });
    const conflict = containerPortConflict(Store.of(1, [{ kind: 'container', object: holder }]), starting);
    expect(conflict !== undefined).toBe(conflicts);
  });

  it('are not given to services', () => {
    const asked = (publishedPort: number) => ({ name: '', protocol: 'tcp', targetPort: 80, publishedPort }) as const;
    const service = aService({ spec: { endpoint: { ports: [asked(0), asked(8080)] } } });
    const running = aContainer({ spec: { ports: [port(30_000), port(8080)] } });
    expect(new PublishedPorts([service], [running]).resolve(service)).toEqual({
      ports: [asked(30_001)],
      problems: [{ reason: 'port 8080/tcp is already published by container "plain"' }],
    });
  });
});
