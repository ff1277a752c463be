import { volumeRemedy } from '@skep/objects';
import { aNode, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { ClusterPicture } from './cluster-picture.ts';
import { computeProblems } from './problems.ts';
import { toNodeSummary, toServiceSummary, toTaskRow } from './summaries.ts';

const node = (parts) => ({
  ...toNodeSummary(aNode({ id: 'n1' })),
  name: 'alpha',
  state: 'ready',
  message: '',
  ...parts,
});
const web = (parts) => ({ ...toServiceSummary(aService({ id: 's1' })), name: 'web', replicas: 2, ...parts });
const task = (slot, state, { error = '', desiredState = 'running', timestampMs = 0 } = {}) =>
  toTaskRow(aTask({ id: `t${slot}`, serviceId: 's1', slot, desiredState, status: { state, error, timestampMs } }));
const failed = (slot, error, timestampMs) => task(slot, 'failed', { error, timestampMs, desiredState: 'shutdown' });
const member = (reachability, voter = true) => ({ nodeId: 'n1', address: '10.0.0.1:2377', voter, reachability });
const RUNNING = [task(1, 'running'), task(2, 'running')];

function problemsOf(frame, status = undefined) {
  const picture = new ClusterPicture();
  picture.apply(frame);
  return computeProblems(picture, status).map(({ severity, title, reason }) => `${severity}: ${title}: ${reason}`);
}

it('finds nothing in a healthy cluster, whatever failed before', () => {
  const frame = { nodes: [node()], services: [web()], tasks: [...RUNNING, failed(3, 'exit 1', 1)] };
  expect(problemsOf(frame, { leaderRaftId: 'a', members: [member('reachable')] })).toEqual([]);
});

it.each([
  [{ state: 'down', message: 'no heartbeat', faults: ['old'] }, ['error: Node alpha is down: no heartbeat']],
  [{ state: 'disconnected' }, ['warning: Node alpha is disconnected: Its worker has no connection to the leader.']],
  [{ faults: ['disk full'] }, ['warning: Node alpha has a fault: disk full']],
  [{ state: 'down', hasWorker: false }, []],
])('judges a node with %j', (parts, expected) => {
  expect(problemsOf({ nodes: [node(parts)] })).toEqual(expected);
});

it.each([
  ['error: web runs 0 of 2 tasks: Tasks are being replaced.', []],
  ['warning: web runs 1 of 2 tasks: web.2 is starting.', [task(1, 'running'), task(2, 'starting')]],
  ['error: web runs 0 of 2 tasks: Last failure: new', [failed(1, 'old', 1), failed(2, 'new', 2), task(3, 'starting')]],
  ['error: web runs 0 of 2 tasks: no node', [failed(1, 'exit 1', 9), task(2, 'pending', { error: 'no node' })]],
])('explains missing tasks with "%s"', (expected, tasks) => {
  expect(problemsOf({ services: [web()], tasks })).toEqual([expected]);
});

it('reports a job only if it cannot be placed or its last run failed', () => {
  const job = web({ mode: 'replicated-job' });
  const pending = task(1, 'pending', { error: 'no node', desiredState: 'complete' });
  expect(problemsOf({ services: [job] })).toEqual([]);
  expect(problemsOf({ services: [job], tasks: [pending] })).toEqual(['error: web is waiting: no node']);
  expect(problemsOf({ services: [{ ...job, lastRun: { state: 'failed', message: 'too late' } }] })).toEqual([
    'error: The last run of web failed: too late',
  ]);
});

it.each([
  ['paused', ['warning: The update of web is paused: why']],
  ['rollback-paused', ['warning: The rollback of web is paused: why']],
  ['updating', []],
])('judges an update that is %s', (state, expected) => {
  expect(problemsOf({ services: [web({ update: { state, message: 'why' } })], tasks: RUNNING })).toEqual(expected);
});

it('reports a lost quorum, and counts only voters', () => {
  const members = [member('reachable'), member('unreachable'), member('reachable', false)];
  const tally = '1 of 2 managers answer, and a quorum needs 2.';
  expect(problemsOf({ nodes: [node()] }, { leaderRaftId: '', members })).toEqual([
    `error: The cluster has no leader: ${tally} Tasks keep running, but nothing can change.`,
    `warning: Manager alpha is unreachable: No connection to 10.0.0.1:2377. ${tally}`,
  ]);
});

it('lists errors before warnings', () => {
  const problems = problemsOf({ nodes: [node({ faults: ['disk full'] })], services: [web()] });
  expect(problems.map((text) => text.split(':')[0])).toEqual(['error', 'warning']);
});

it('gives the whole reason of a task or an update that waits for a volume', () => {
  const name = 'a-long-name'.repeat(10);
  const error = `volume "${name}" is on node alpha, which is down. ${volumeRemedy(name, 'unreachable')}`;
  const tasks = [task(1, 'pending', { error })];
  expect(problemsOf({ services: [web({ replicas: 1 })], tasks })).toEqual([`error: web runs 0 of 1 tasks: ${error}`]);
  const services = [web({ update: { state: 'updating', message: `volume: ${error}` } })];
  expect(problemsOf({ services, tasks: RUNNING })).toEqual([`warning: The update of web waits for a volume: ${error}`]);
});

const exited = (slot, timestampMs) => task(slot, 'complete', { timestampMs, desiredState: 'shutdown' });
const earlier = (row) => [`old-${row[0]}`, ...row.slice(1)];

it.each([
  ['has completed', { mayComplete: true }, [exited(1, 5), exited(2, 5), earlier(failed(1, 'exit 1', 1))], 0],
  ['still runs one replica', { mayComplete: true }, [exited(1, 5), task(2, 'running')], 0],
  ['was restored without running', { mayComplete: true, isSkipped: true }, [failed(1, 'exit 1', 1)], 0],
  ['failed after a success', { mayComplete: true }, [earlier(exited(1, 1)), failed(1, 'exit 1', 5), exited(2, 1)], 1],
  ['is to be restarted', { mayComplete: false }, [exited(1, 5), exited(2, 5)], 1],
])('judges a service that exits and %s', (_, parts, tasks, count) => {
  expect(problemsOf({ services: [web(parts)], tasks })).toHaveLength(count);
});
