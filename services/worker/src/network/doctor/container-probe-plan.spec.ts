import type { NetworkState } from '@skep/contracts';
import { aNodeNetwork } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { planContainerProbes, probeFindings } from './container-probe-plan.ts';
import type { LocalContainer } from '../model/local-containers.ts';

function aContainer(taskId: string, addresses: Record<string, string>): LocalContainer {
  return { taskId, containerId: taskId, pid: 7, namespace: 'net:[1]', addresses, ipv6Addresses: {} };
}

function aState(backends: string[]): NetworkState {
  const front = aNodeNetwork({
    networkId: 'front',
    name: 'front',
    endpoints: [
      { taskId: 'web1', nodeId: 'here', address: '10.0.9.11' },
      { taskId: 'web2', nodeId: 'here', address: '10.0.9.12' },
      { taskId: 'web3', nodeId: 'there', address: '10.0.9.13' },
      { taskId: 'starting', nodeId: 'there', address: '10.0.9.14' },
      { taskId: 'web5', nodeId: 'not-asked', address: '10.0.9.15' },
    ],
    services: [{ serviceId: 's', name: 'web', aliases: [], mode: 'vip', virtualIp: '10.0.9.2', backends }],
    containers: [{ nodeId: 'there', address: '10.0.9.200', names: ['plain'] }],
  });
  const back = aNodeNetwork({ networkId: 'back', endpoints: [{ taskId: 'db', nodeId: 'here', address: '10.0.8.11' }] });
  return { version: 1, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [front, back], ports: [] };
}

const state = aState(['10.0.9.11', '10.0.9.12', '10.0.9.13', '10.0.9.15']);
const probes = planContainerProbes(
  state,
  [
    aContainer('web1', { skep_gw: '10.199.0.2', 'skep-front': '10.0.9.11' }),
    aContainer('web2', { skep_gw: '10.199.0.3', 'skep-front': '10.0.9.12' }),
    aContainer('attached-1', { skep_gw: '10.199.0.4', 'skep-front': '10.0.9.100' }),
    aContainer('db', { 'skep-back': '10.0.8.11' }),
  ],
  new Set(['there']),
);

function codesAfter(answered: string[], after = state, nameError = '') {
  return probes
    .slice(0, 1)
    .flatMap((probe) => probeFindings(probe, { answered, nameError }, after).map(({ code }) => code));
}

describe('probes from containers', () => {
  it('start from one task and one attached container of each network', () => {
    expect(probes.map(({ source }) => source.taskId)).toEqual(['web1', 'attached-1', 'db']);
  });

  it('target running containers on the requested nodes, a service name, and addresses that must be unreachable', () => {
    expect(probes[0]).toMatchObject({
      paths: [
        { nodeId: 'there', kind: 'tasks', addresses: ['10.0.9.13'] },
        { nodeId: 'there', kind: 'attached containers', addresses: ['10.0.9.200'] },
      ],
      forbidden: ['10.199.0.3', '10.0.8.11'],
      name: 'web',
    });
  });

  it('report broken paths, broken isolation and a name that does not resolve', () => {
    expect(codesAfter(['10.0.9.13', '10.0.9.200'])).toEqual([]);
    expect(codesAfter(['10.0.9.13', '10.199.0.3'], state, 'no answer')).toEqual([
      'container-path-broken',
      'isolation-broken',
      'container-names',
    ]);
  });

  it('expect no answer from a task that has ended meanwhile', () => {
    expect(codesAfter(['10.0.9.200'], aState(['10.0.9.11']))).toEqual([]);
  });
});
