import { aCluster, aNode, aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { findObstacles } from './cluster-health.ts';
import { parseFacts } from './machine-facts.ts';
import { findWrongMachine, sshAddressOf } from './node-address.ts';
import { selectForReboot } from './reboot.ts';
import { inOrder } from './rolling.ts';

const aManager = (id, manager = {}) =>
  aNode({
    id,
    manager: { raftId: id, address: '10.0.0.9:2377', leader: false, reachability: 'reachable', ...manager },
  });
const namesOf = (targets) => targets.map(({ name }) => name);

describe('the cluster can spare a machine', () => {
  const obstaclesOf = (parts, ignored = []) =>
    findObstacles(
      {
        cluster: aCluster(),
        managers: { members: [{ nodeId: 'm', voter: true }] },
        nodes: [aManager('m')],
        services: [],
        problems: [],
        activities: [],
        ...parts,
      },
      ignored,
    );
  const web = (status, service = {}) => ({
    services: [{ service: aService(service), status: { runningTasks: 2, desiredTasks: 2, ...status } }],
  });
  const judged = (state) => ({ state: { desiredCount: 2, servingCount: 2, completedCount: 0, ...state } });
  const proxy = { cluster: aCluster({ proxy: { enabled: true, constraints: [] } }) };

  it.each([
    ['all is well', web(judged({}))],
    ['a drained worker is off', { nodes: [aNode({ spec: { availability: 'drain' }, status: { state: 'down' } })] }],
    ['a job has failed', web(judged({ servingCount: 0 }), { spec: { mode: { kind: 'replicated-job' } } })],
    ['a one-shot service has completed', web({ ...judged({ servingCount: 0 }), completed: true })],
    ['one replica has completed', web({ runningTasks: 1, ...judged({ servingCount: 1, completedCount: 1 }) })],
    ['the old version serves', web(judged({ verdict: 'failed' }), { updateStatus: { state: 'paused' } })],
    ['a disk is filling', { problems: [{ subject: 'node', severity: 'warning', title: 'Filling' }] }],
  ])('when %s', (_, parts) => expect(obstaclesOf(parts)).toEqual([]));

  it.each([
    ['Manager node-1 is not reachable.', { nodes: [aManager('m', { reachability: 'unreachable' })] }],
    ['Manager node-1 is not reachable.', { managers: { members: [{ nodeId: 'm', voter: false }] } }],
    ['Node node-1 is down.', { nodes: [aNode({ status: { state: 'down' } })] }],
    ['The proxy on node-1 does not serve yet.', { ...proxy, nodes: [aNode({ description: { proxy: {} } })] }],
    ['Engine down.', { problems: [{ subject: 'node', severity: 'error', title: 'Engine down' }] }],
    ['Service web serves with 1 of 2 tasks.', web(judged({ servingCount: 1 }))],
    ['Service web serves with 0 of 2 tasks.', web(judged({ servingCount: 0 }))],
    ['Service web keeps exiting.', web(judged({ unstable: true }))],
    ['Service web is being updated.', web(judged({}), { updateStatus: { state: 'updating' } })],
    ['In progress: Backup of rows.', { activities: [{ subject: 'volume', title: 'Backup of rows' }] }],
  ])('unless: %s', (obstacle, parts) => expect(obstaclesOf(parts)).toEqual([obstacle]));

  it('despite a service that the user ignores', () => {
    expect(obstaclesOf(web(judged({ servingCount: 0 })), ['web'])).toEqual([]);
  });
});

describe('the order of machines', () => {
  it('ends with the manager that leads now', () => {
    const targets = [aManager('a'), aManager('b', { leader: true }), aNode({ id: 'c' })].map((node) => ({
      node,
      name: node.id,
    }));
    expect(namesOf(inOrder(targets, { nodes: [] }))).toEqual(['c', 'a', 'b']);
    expect(namesOf(inOrder(targets, { nodes: [aManager('a', { leader: true }), aManager('b')] }))).toEqual([
      'c',
      'b',
      'a',
    ]);
  });
});

describe('a reboot', () => {
  it.each([
    ['takes all', false, ['bootId=1', 'bootId=2'], ['0', '1']],
    ['if required takes those that ask', true, ['bootId=1', 'bootId=2\nrebootRequired=yes'], ['1']],
    ['continues', false, ['bootId=9\nrebooting=1 2', 'bootId=2\nrebooting=1 2'], ['1']],
    ['takes all if it was cut off while it took notes', false, ['bootId=1\nrebooting=1 2', 'bootId=2'], ['0', '1']],
    ['repeats none after the last', false, ['bootId=8\nrebooting=1 2', 'bootId=9\nrebooting=1 2'], []],
    ['takes a rebooted one that asks again', false, ['bootId=9\nrebooting=1\nrebootRequired=yes'], ['0']],
    ['if required ignores an unfinished one', true, ['bootId=1\nrebooting=1'], []],
  ])('%s', (_, isOnlyIfRequired, outputs, expected) => {
    const targets = outputs.map((output, index) => ({ name: String(index), facts: parseFacts(output) }));
    expect(namesOf(selectForReboot(targets, isOnlyIfRequired))).toEqual(expected);
  });
});

describe("a node's machine", () => {
  const labelled = (text) => aNode({ spec: { labels: { 'skep.ssh': text } } });

  it('is at its label, or else at its address', () => {
    expect(sshAddressOf(aNode(), undefined, 'admin')).toEqual({ user: 'admin', host: '10.0.0.1', port: '' });
    expect(sshAddressOf(labelled('web1'), undefined, 'admin')).toEqual({ user: '', host: 'web1', port: '' });
    expect(sshAddressOf(labelled('a@web1:22'), 'me', 'admin')).toEqual({ user: 'me', host: 'web1', port: '22' });
    expect(() => sshAddressOf(labelled('-oProxyCommand=id'), undefined, '')).toThrow('which is not [USER@]HOST');
  });

  it.each([
    ['bootId=1\nidentity={"nodeId": "n"}', undefined],
    ['hostname=h', 'it is h, which is in no cluster'],
    ['hostname=h\nidentity={"nodeId": "o", "clusterId": "c"}', 'it is h, node o of cluster c'],
    ['bootId=2\nidentity={"nodeId": "n"}', expect.stringContaining('a copy')],
  ])('is told from others by %j', (output, expected) => {
    expect(findWrongMachine(aNode({ id: 'n', description: { bootId: '1' } }), parseFacts(output))).toEqual(expected);
  });
});
