import { emptyPlacement } from '@skep/objects';
import { anId, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { NOW, planFor, summarise } from '../../testing/plan-summary.ts';
import { ServiceWorld } from '../../testing/service-world.ts';
import { whyNotEvacuated } from './evacuation.ts';

const evacuation = { bootId: 'boot1', startedAtMs: NOW - 10_000, durationMs: 600_000 };
const nodes = { n1: { evacuation }, n2: {} };
const startFirst = { delayMs: 0, maxFailureRatio: 0, order: 'start-first' };
const neverRestarted = { restart: { condition: 'none', maxAttempts: 0 } };
const server = { runOnce: false };
const mounting = (type, source, readOnly = false) => ({
  container: { mounts: [{ type, source, target: '/data', readOnly }] },
});
const successor = (more) => ({ on: 'n2', replacesTaskId: anId('a'), createdAtMs: NOW - 1_000, ...more });
const failed = { desiredState: 'shutdown', status: { state: 'failed' } };

describe('whyNotEvacuated', () => {
  it.each([
    ['a plain task', {}, undefined],
    ['a global task', { mode: { kind: 'global' } }, 'global'],
    ['a job', { mode: { kind: 'global-job' } }, 'completion'],
    ['a migration', { annotations: { name: 'migrate' }, task: neverRestarted }, 'completion'],
    ['a server that is not restarted', { ...server, task: neverRestarted }, undefined],
    ['on-node-down never', { onNodeDown: { action: 'keep' } }, '--on-node-down'],
    ['on-node-down with a delay', { onNodeDown: { delayMs: 1 } }, '--on-node-down'],
    ['a fenced task', { update: startFirst, task: { fenceAfterMs: 5_000 } }, 'fenced'],
    ['a cluster volume', { update: startFirst, task: mounting('cluster', 'disk') }, 'cluster volume "disk"'],
    ['a writable bind mount', { task: mounting('bind', '/srv') }, 'writes to "/srv"'],
    ['a writable named volume', { task: mounting('volume', 'nfs') }, 'writes to "nfs"'],
    ['a writer that is updated start-first', { update: startFirst, task: mounting('bind', '/srv') }, undefined],
    ['a read-only bind mount', { task: mounting('bind', '/srv', true) }, undefined],
    ['an anonymous volume', { task: mounting('volume', '') }, undefined],
  ])('%s', (_name, spec, want) => {
    const service = aService({ spec });
    const app = aService({ spec: { dependsOn: { services: [{ service: 'migrate', condition: 'completed' }] } } });
    const task = aTask({ spec: service.spec.task, status: { state: 'running' } });
    const reason = whyNotEvacuated(service, task, [service, app]);
    expect(reason).toEqual(want && expect.stringContaining(want));
  });
});

describe('a task on a node that is evacuated', () => {
  const a = { on: 'n1' };
  const staying = (task, spec = {}, more = {}) => ({
    service: { spec: { ...spec, task } },
    nodes,
    tasks: { a: { ...a, spec: task } },
    ...more,
  });
  const holder = { evacuation, description: { volumes: { names: ['data'] } } };
  const shuttingDown = { n1: { evacuation, description: { plannedStop: 'machine' } }, n2: {} };
  it.each([
    ['gets a successor', { nodes, tasks: { a } }, ['slot 1: create ready']],
    [
      'keeps running while its successor starts, although its order is stop-first',
      { nodes, tasks: { a, b: successor({ desiredState: 'ready', status: { state: 'ready' } }) } },
      ['b: running'],
    ],
    ['stops when its successor serves', { nodes, tasks: { a, b: successor({}) } }, ['a: shutdown']],
    [
      'keeps its successor through an election',
      {
        nodes: { ...nodes, n2: { status: { state: 'unknown' } } },
        tasks: { a, b: successor({ status: { state: 'starting' } }) },
      },
      [],
    ],
    [
      'loses its successor when the mark ends',
      { nodes: { n1: {}, n2: {} }, tasks: { a, b: successor({ status: { state: 'starting' } }) } },
      ['b: shutdown'],
    ],
    ['stays on the only node', { nodes: { n1: nodes.n1 }, tasks: { a } }, []],
    ['stays if it is fenced', staying({ fenceAfterMs: 5_000 }), []],
    [
      'stays if its constraints allow no other node',
      staying({ placement: { ...emptyPlacement(), constraints: [`node.id==${anId('n1')}`] } }),
      [],
    ],
    [
      'stays with its volume',
      staying(mounting('volume', 'data'), { update: startFirst }, { nodes: { n1: holder, n2: {} } }),
      [],
    ],
    [
      'gets no second successor that its restart policy forbids',
      staying(neverRestarted, server, { tasks: { a: { ...a, spec: neverRestarted }, b: successor(failed) } }),
      [],
    ],
    [
      'gets one in the next evacuation',
      staying(neverRestarted, server, {
        tasks: { a: { ...a, spec: neverRestarted }, b: successor({ ...failed, createdAtMs: NOW - 20_000 }) },
      }),
      ['slot 1: create ready'],
    ],
    [
      'is replaced at the shutdown, although its successor has used up the restart policy',
      staying(neverRestarted, server, {
        nodes: shuttingDown,
        tasks: { a: { ...a, spec: neverRestarted }, b: successor(failed) },
      }),
      ['a: shutdown', 'slot 1: create ready'],
    ],
  ])('%s', (_name, given, want) => {
    expect(summarise(planFor(given))).toEqual(want);
  });
});

it.each([1, 2, 3, 4, 5])('evacuates a node with every slot running throughout, despite lost changes (%i)', (seed) => {
  const world = new ServiceWorld(seed, 2);
  const spec = { mode: { kind: 'replicated', replicas: 24 }, disruption: { maxUnavailable: 0 } };
  const web = world.addService({ spec });
  const agent = world.addService({
    id: anId('agent'),
    spec: { annotations: { name: 'agent' }, mode: { kind: 'global' } },
  });
  world.run(40);
  const agents = world.running(agent);
  const onNode = () => world.running(web).filter(({ nodeId }) => nodeId === anId('n1'));
  expect(onNode()).not.toEqual([]);
  world.hazards = { crash: 0, lostChange: 0.2 };
  world.setNode(anId('n1'), (node) => ({ ...node, evacuation }));
  for (let tick = 0; tick < 120; tick += 1) {
    world.tick();
    expect(new Set(world.running(web).map(({ slot }) => slot)).size).toBe(24);
  }
  expect(onNode()).toEqual([]);
  expect(world.running(agent)).toEqual(agents);
});
