import { differenceOf, formerVersions, STACK_LABEL } from '@skep/objects';
import { aCluster, aNetwork, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import {
  AUDIT_FAILURES_MAX,
  AUDIT_SUCCESSES_MAX,
  computeChangeDenial,
  computeExpiredRecords,
  computeVisible,
  FAILURE_BURST_MAX,
  FAILURE_PERIOD_MS,
  FailureLimiter,
  validateUserSpec,
} from './index.ts';

const admin = { name: 'root', role: 'admin', stacks: [] };
const operator = { name: 'ops', role: 'operator', stacks: [] };
const ci = { name: 'ci', role: 'operator', stacks: ['shop'] };
const viewer = { name: 'support', role: 'viewer', stacks: [] };

const annotations = (name, stack) => ({ name, labels: stack === undefined ? {} : { [STACK_LABEL]: stack } });
const secret = (id, stack) => ({ id, meta: {}, spec: { annotations: annotations(id, stack), data: 'c2VjcmV0' } });

function service(stack, container = {}, task = {}) {
  const { spec, ...rest } = aService({ id: `${stack}_web` });
  const changed = { ...spec.task, ...task, container: { ...spec.task.container, ...container } };
  return { ...rest, spec: { ...spec, annotations: annotations(`${stack}_web`, stack), task: changed } };
}

function storeWith(...services) {
  const networks = [['shared'], ['blog_net', 'blog']].map(([id, stack]) => ({
    ...aNetwork({ id }),
    spec: { ...aNetwork().spec, annotations: annotations(id, stack) },
  }));
  return Store.of(1, [
    ...[service('shop_eu'), ...services].map((object) => ({ kind: 'service', object })),
    ...networks.map((object) => ({ kind: 'network', object })),
    ...[secret('shop_key', 'shop'), secret('blog_key', 'blog'), secret('loose')].map((object) => ({
      kind: 'secret',
      object,
    })),
  ]);
}

function denialOf(principal, after, before) {
  const action = { action: before ? 'update' : 'create', kind: 'service', object: after };
  return computeChangeDenial(storeWith(...(before ? [before] : [])), principal, {
    preconditions: [],
    actions: [action],
  });
}

const volume = (source, driverOptions = {}, driver = '') => ({
  mounts: [{ type: 'volume', source, target: '/data', volume: { driver, driverOptions } }],
});
const secrets = (source) => ({ files: { secrets: [{ source }], configs: [] } });
const security = { noNewPrivileges: false, labelOptions: [] };
const devices = { mappings: [], requests: [], cgroupRules: [] };

describe('what amounts to root on a node', () => {
  it.each([
    ['a bind mount', { mounts: [{ type: 'bind', source: '/var/run/docker.sock', target: '/s', readOnly: true }] }],
    ['a volume that binds', volume('v', { type: 'none', o: 'bind', device: '/' })],
    ['a bind behind a harmless type', volume('v', { type: 'nfs', o: 'addr=a, RBIND', device: '/' })],
    ['a volume on a block device', volume('v', { type: 'ext4', device: '/dev/sda1' })],
    ['an overlay of the root', volume('v', { type: 'overlay', o: 'lowerdir=/:/etc', device: 'overlay' })],
    ['a template in an option', volume('v', { type: 'nfs', o: '{{.Service.Labels.o}}', device: '/' })],
    ["a plugin's options", volume('v', { mountpoint: '/' }, 'local-persist')],
    ['privileged mode', { privileged: true }],
    ['a capability', { capabilityAdd: ['CAP_SYS_ADMIN'] }],
    ['a device', { devices: { ...devices, mappings: [{ source: '/dev/sda' }] } }],
    ['a device rule', { devices: { ...devices, cgroupRules: ['b *:* rwm'] } }],
    ['no seccomp', { security: { ...security, seccomp: { mode: 'unconfined' } } }],
    ['no AppArmor', { security: { ...security, appArmor: { mode: 'unconfined' } } }],
    ['no SELinux label', { security: { ...security, labelOptions: ['disable'] } }],
    ['host networking', {}, { networks: [{ target: 'host', aliases: [] }] }],
  ])('%s needs an admin', (_what, container, task = {}) => {
    expect(denialOf(operator, service('shop', container, task))).toContain('amounts to root');
    expect(denialOf(admin, service('shop', container, task))).toBeUndefined();
  });

  it.each([
    ['a named volume', volume('v')],
    ['an NFS volume', volume('v', { type: 'nfs', o: 'addr=192.0.2.1,rw', device: ':/export' })],
    ['dropped capabilities', { capabilityDrop: ['ALL'], security: { ...security, noNewPrivileges: true } }],
  ])('%s does not', (_what, container) => {
    expect(denialOf(operator, service('shop', container))).toBeUndefined();
  });

  it.each(['host', 'ho{{.Service.Labels.rest}}'])('so does the volume %s, if a node has it as a bind', (source) => {
    const node = aNode({ description: { bindingVolumes: { names: ['host'] } } });
    const change = { actions: [{ action: 'create', kind: 'service', object: service('shop', volume(source)) }] };
    expect(computeChangeDenial(Store.of(1, [{ kind: 'node', object: node }]), operator, change)).toContain(
      'expose its node',
    );
  });

  it("lets an operator scale and restart an admin's service, but not change what it runs", () => {
    const before = service('shop', { privileged: true });
    const restarted = service('shop', { privileged: true }, { forceUpdate: 1 });
    const scaled = { ...restarted, spec: { ...restarted.spec, mode: { kind: 'replicated', replicas: 9 } } };
    expect(denialOf(ci, scaled, before)).toBeUndefined();
    expect(denialOf(ci, service('shop', { privileged: true, image: 'mine' }), before)).toContain('amounts to root');
  });
});

describe('a user with stacks', () => {
  it.each([
    ['a service of another stack', service('blog'), 'belongs to another stack'],
    ['a service without a stack', service(undefined), `needs the label ${STACK_LABEL}=shop`],
    ["another stack's secret", service('shop', secrets('blog_key')), 'secret "blog_key" belongs to another stack'],
    ['a secret without a stack', service('shop', secrets('loose')), 'secret "loose" belongs to no stack'],
    ["another stack's network", service('shop', {}, { networks: [{ target: 'blog_net' }] }), 'network "blog_net"'],
    ["another stack's volume", service('shop', volume('blog_data')), 'volume "blog_data"'],
    ['the volume of a stack with a longer name', service('shop', volume('shop_eu_data')), 'volume "shop_eu_data"'],
  ])('cannot use %s', (_what, after, denial) => {
    expect(denialOf(ci, after)).toContain(denial);
    expect(denialOf(operator, after)).toBeUndefined();
  });

  it('can use its own objects, shared networks, and what an admin has added', () => {
    const own = service(
      'shop',
      { ...secrets('shop_key'), ...volume('shop_data') },
      { networks: [{ target: 'shared' }] },
    );
    expect(denialOf(ci, own)).toBeUndefined();
    const granted = service('shop', secrets('blog_key'));
    expect(denialOf(ci, service('shop', { ...secrets('blog_key'), image: 'new' }), granted)).toBeUndefined();
  });

  it('cannot take over a service by labelling it', () => {
    const foreign = service('blog');
    expect(denialOf(ci, { ...service('shop'), id: foreign.id }, foreign)).toContain('belongs to another stack');
  });

  it("sees a task by its service's stack, whatever the container's labels say", () => {
    const foreign = service('blog', { labels: { [STACK_LABEL]: 'shop' } });
    const object = { ...aTask(), serviceId: foreign.id, spec: foreign.spec.task };
    expect(computeVisible(storeWith(foreign), ci, { kind: 'task', object })).toBeUndefined();
  });
});

it('hides values from a viewer in every version of a service', () => {
  const versionWith = (word) =>
    service('shop', { env: [`KEY=${word}`], ...volume('v', { o: word }) }, { logDriver: { options: { token: word } } });
  const [now, before] = [versionWith('hunter3'), versionWith('hunter2')];
  const former = [{ version: 1, changes: differenceOf(now.spec, before.spec) }];
  const { object } = computeVisible(storeWith(), viewer, { kind: 'service', object: { ...now, history: { former } } });
  expect(JSON.stringify(object)).not.toContain('hunter');
  expect(formerVersions(object)[0].spec.task.container.env).toEqual(['KEY=<redacted>']);
});

it('throttles a source after a burst of failures, and no other source', () => {
  const limiter = new FailureLimiter();
  for (let count = 0; count < FAILURE_BURST_MAX; count += 1) {
    expect(limiter.waitMs('a', 0)).toBe(0);
    limiter.recordFailure('a', 0);
  }
  expect([limiter.waitMs('a', 0), limiter.waitMs('b', 0)]).toEqual([FAILURE_PERIOD_MS, 0]);
  expect(limiter.waitMs('a', FAILURE_PERIOD_MS)).toBe(0);
});

it('drops the oldest audit records, and none of a write for the sake of a denial', () => {
  const records = (outcome, count) =>
    Array.from({ length: count }, (_, index) => ({ id: `${outcome}${index}`, outcome }));
  const all = [...records('succeeded', AUDIT_SUCCESSES_MAX + 1), ...records('denied', AUDIT_FAILURES_MAX + 2)];
  expect(computeExpiredRecords(all)).toEqual(['succeeded0', 'denied0', 'denied1']);
});

it.each([
  ['Local', 'viewer', [], 'is reserved'],
  ['node:x', 'viewer', [], 'Invalid user name'],
  ['ci', 'admin', ['shop'], 'cannot be limited'],
  ['ci', 'operator', [''], 'Invalid stack name'],
])('refuses the user %s as %s of %j', (name, role, stacks, problem) => {
  expect(validateUserSpec({ annotations: annotations(name), role, stacks })).toEqual([
    expect.stringContaining(problem),
  ]);
});

describe("the archive's password", () => {
  const mounting = service('shop', secrets('loose'));
  const denial = (principal, kind, object, before = []) => {
    const store = Store.of(1, [
      { kind: 'cluster', object: { ...aCluster(), redisArchive: { passwordSecretId: 'loose' } } },
      { kind: 'secret', object: secret('loose') },
      ...before.map((stored) => ({ kind, object: stored })),
    ]);
    return computeChangeDenial(store, principal, { preconditions: [], actions: [{ action: 'update', kind, object }] });
  };

  it('can be given to a service or a volume only by an admin', () => {
    const spec = { annotations: annotations('data'), group: '', secrets: { items: { key: 'loose' } } };
    expect(denial(operator, 'service', mounting)).toContain("archive's secret");
    expect(denial(operator, 'volume', { id: 'data', spec })).toContain("archive's secret");
    expect(denial(admin, 'service', mounting)).toBeUndefined();
  });

  it('lets an operator restart the service that has it, but not change what it runs', () => {
    const restarted = service('shop', secrets('loose'), { forceUpdate: 9 });
    expect(denial(operator, 'service', restarted, [mounting])).toBeUndefined();
    const changed = service('shop', { ...secrets('loose'), image: 'other' });
    expect(denial(operator, 'service', changed, [mounting])).toContain("archive's secret");
  });
});
