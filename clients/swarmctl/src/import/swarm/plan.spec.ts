import { aNode, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { planImport } from './plan.ts';
import { withoutRecord, withRecord, withUndoConstraints } from './swarm-state.ts';

const NOTHING = { services: new Set(), networks: new Set(), secrets: new Set(), configs: new Set() };
const ANONYMOUS = 'a'.repeat(64);
const PORT = { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080 }] };

const volume = (Source) => ({ Type: 'volume', Source, Target: '/data' });

/** A service with one task on the node `on`. `mounted` is the volume that its container has at /data. */
function service(Name, { on = 'a', network = 'net', state = 'running', mounted, container, task, spec, ...rest } = {}) {
  const TaskTemplate = { ContainerSpec: { Image: 'web:1', ...container }, Networks: [{ Target: network }], ...task };
  return {
    service: { ID: Name, Spec: { Name, Mode: { Replicated: { Replicas: 1 } }, TaskTemplate, ...spec }, ...rest },
    task: {
      ServiceID: Name,
      NodeID: on,
      Slot: 1,
      DesiredState: 'running',
      Status: { State: state, ContainerStatus: { ContainerID: Name } },
    },
    container: { Id: Name, Labels: {}, Mounts: mounted && [{ Type: 'volume', Name: mounted, Destination: '/data' }] },
  };
}

function plan(services, more = {}, withSecrets = false) {
  const swarm = {
    machines: ['a', 'b'].map((name) => ({
      node: aNode({ id: anId(name), description: { hostname: name } }),
      swarmNodeId: name,
      containers: services.filter(({ task }) => task.NodeID === name).map(({ container }) => container),
      volumes: [],
    })),
    nodes: ['a', 'b'].map((ID) => swarmNode(ID)),
    services: services.map((one) => one.service),
    tasks: services.map(({ task }) => task),
    networks: ['net', 'other'].map((Id) => ({ Id, Name: `shop_${Id}`, Scope: 'swarm', Driver: 'overlay' })),
    secrets: [],
    configs: [],
    ...more,
  };
  return planImport(swarm, NOTHING, withSecrets);
}

function swarmNode(ID, State = 'ready') {
  return { ID, Spec: { Role: 'worker' }, Description: { Hostname: ID }, Status: { State } };
}

const only = (one) => plan([one]).groups[0].services[0];
const steps = (services) =>
  plan(services).groups.map((group) => [group.overlaps, ...group.services.map((one) => one.name)]);
const db = (options) => service('db', { container: { Mounts: [volume('pg')] }, mounted: 'pg', ...options });

describe('the steps of an import', () => {
  it('overlap only for a group that has a published port and no data', () => {
    const web = service('web', { spec: { EndpointSpec: PORT } });
    expect(steps([db({ network: 'other' }), web])).toEqual([
      [true, 'web'],
      [false, 'db'],
    ]);
    expect(steps([db(), web])).toEqual([[false, 'db', 'web']]);
    expect(steps([service('cron')])).toEqual([[false, 'cron']]);
  });

  it('keep the users of a volume together', () => {
    const backup = service('backup', { network: 'other', container: { Mounts: [volume('pg')] }, mounted: 'pg' });
    expect(steps([db(), backup])).toEqual([[false, 'backup', 'db']]);
  });
});

describe('an imported service', () => {
  it("has its volume pinned to its task's node", () => {
    expect(only(db({ on: 'b' })).pins).toEqual([{ name: 'pg', nodeId: anId('b') }]);
  });

  it('mounts the copy of an anonymous volume', () => {
    const { spec, pins } = only(service('cache', { mounted: ANONYMOUS }));
    expect(spec.task.container.mounts).toMatchObject([{ source: 'cache_aaaaaaaaaaaa', target: '/data' }]);
    expect(pins).toEqual([{ name: 'cache_aaaaaaaaaaaa', nodeId: anId('a') }]);
  });

  it("has names and Skep's IDs in place of Swarm's IDs, and the port that Swarm chose", () => {
    const { spec } = only(
      service('web', {
        task: { Placement: { Constraints: ['node.id == b'] } },
        spec: { EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80 }] } },
        Endpoint: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 30007 }] },
      }),
    );
    expect(spec.task.networks).toMatchObject([{ target: 'shop_net' }]);
    expect(spec.task.placement.constraints).toEqual([`node.id==${anId('b')}`]);
    expect(spec.endpoint.ports).toMatchObject([{ publishedPort: 30007 }]);
  });

  it('loses the constraints that an undo added, and keeps its own', () => {
    const one = db({ task: { Placement: { Constraints: ['node.role==worker'] } } });
    const Spec = withUndoConstraints(withUndoConstraints(one.service.Spec, ['node.id==b']), ['node.id==a']);
    expect(Spec.TaskTemplate.Placement.Constraints).toEqual(['node.role==worker', 'node.id==a']);
    expect(only({ ...one, service: { ...one.service, Spec } }).spec).toEqual(only(one).spec);
  });

  it('does not run again if it has ended under a restart policy that leaves it so', () => {
    const ended = (Condition) => only(service('once', { state: 'complete', task: { RestartPolicy: { Condition } } }));
    expect(['none', 'on-failure', 'any'].map((condition) => ended(condition).hasEnded)).toEqual([true, true, false]);
  });

  it.each([{ Replicated: { Replicas: 3 } }, { Global: {} }])('gets its spec back after a stop in mode %j', (Mode) => {
    const { Spec } = service('web', {
      spec: { Mode, Labels: {} },
      task: { Placement: { Constraints: ['a==b'] } },
    }).service;
    const record = { phase: 'stopped', replicas: Mode.Replicated?.Replicas };
    const stopped = withRecord(Spec, record);
    expect({ ...stopped, Labels: {} }).not.toEqual(Spec);
    expect(withoutRecord(withRecord(stopped, record), record)).toEqual(Spec);
  });
});

describe('nothing moves', () => {
  const secret = { Secrets: [{ SecretID: 's', SecretName: 'key', File: { Name: 'key' } }] };
  const secrets = (more) => ({ secrets: [{ ID: 's', Spec: { Name: 'key', ...more } }] });

  it.each([
    ['is down in Swarm', [], { nodes: [swarmNode('a', 'down')] }],
    ['is not a ready node of Skep', [], { nodes: [swarmNode('c')] }],
    ['is a job that is still running', [service('job', { spec: { Mode: { ReplicatedJob: {} } } })], {}],
    ['has an unfinished update', [service('web', { UpdateStatus: { State: 'paused' } })], {}],
    ['uses a volume of that name on another node', [db(), service('copy', { on: 'b', mounted: 'pg' })], {}],
    ['Secret key has no value', [service('web', { container: secret })], secrets()],
  ])('if the plan says "%s"', (text, services, more) => {
    expect(plan(services, more).obstacles).toContainEqual(expect.stringContaining(text));
  });

  it('with a templated secret, whose original no task has', () => {
    const services = [service('web', { container: secret })];
    expect(plan(services, secrets(), true).obstacles).toEqual([]);
    expect(plan(services, secrets({ Templating: { Name: 'golang' } }), true).obstacles).toEqual([
      expect.stringContaining('It is a template'),
    ]);
  });
});
