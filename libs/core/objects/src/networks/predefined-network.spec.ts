import type { PortConfig } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { predefinedNetworkOf } from './predefined-network.ts';
import { validateServiceSpec } from '../validation/service-spec-check.ts';
import { describeProblems } from '../validation/spec-problem.ts';
import { aService } from '../testing/builders.ts';

const hostPort: PortConfig = { name: '', targetPort: 80, publishedPort: 80, publishMode: 'host' };
const meshPort: PortConfig = { name: '', targetPort: 80, publishedPort: 8080 };

function problemsOf(targets: readonly string[], ports: readonly PortConfig[] = []): string {
  const networks = targets.map((target) => ({ target, aliases: [] }));
  return describeProblems(validateServiceSpec(aService({ spec: { task: { networks }, endpoint: { ports } } }).spec));
}

describe("an engine's own network", () => {
  it.each<[string, readonly PortConfig[]]>([
    ['none', []],
    ['host', [hostPort]],
    ['bridge', [{ ...hostPort, publishedPort: 8080 }]],
  ])('%s takes a service with the ports that can lead there', (name, ports) => {
    expect(problemsOf([name], ports)).toBe('');
  });

  it.each([
    [
      ['skep', 'host'],
      [],
      'task.networks[1].target: invalid value "host". Expected no other networks, because network host',
    ],
    [
      ['none'],
      [hostPort],
      'endpoint.ports[0]: invalid value "80". Expected no published port, because network none has no connectivity.',
    ],
    [
      ['host'],
      [meshPort],
      'invalid value "ingress". Expected host, because the routing mesh does not reach network host.',
    ],
    [
      ['bridge'],
      [meshPort],
      'invalid value "ingress". Expected host, because the routing mesh does not reach network bridge.',
    ],
    [['host'], [{ ...hostPort, publishedPort: 8080 }], 'invalid value "8080". Expected 80, because network host uses'],
  ])('%j with the ports %j is refused in one sentence', (targets, ports, want) => {
    expect(problemsOf(targets, ports)).toContain(want);
    expect(problemsOf(targets, ports).match(/\. Expected /g)).toHaveLength(1);
  });

  it('is told from networks of the cluster', () => {
    expect(predefinedNetworkOf(aService().spec.task)).toBeUndefined();
  });
});
