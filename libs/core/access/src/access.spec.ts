import {
  differenceOf,
  formerVersions,
  IMPORT_RECORD_LABEL,
  IMPORTED_FROM_LABEL,
  STACK_LABEL,
  TAKE_PORTS_LABEL,
} from '@skep/objects';
import { aCluster, aConfig, aNetwork, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import {
  AUDIT_FAILURES_MAX,
  AUDIT_SUCCESSES_MAX,
  checkEngineBody,
  computeChangeDenial,
  containerEntryDenial,
  computeExpiredRecords,
  computeVisible,
  FAILURE_BURST_MAX,
  FAILURE_PERIOD_MS,
  FailureLimiter,
  hideOtherNames,
  redactEngineAnswer,
  validateUserSpec,
  visiblePin,
  visibleServiceTexts,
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

function denialOf(principal, after, before, facts) {
  const action = { action: before ? 'update' : 'create', kind: 'service', object: after };
  return computeChangeDenial(storeWith(...(before ? [before] : [])), principal, { actions: [action] }, facts);
}

const volume = (source, driverOptions = {}, driver = '') => ({
  mounts: [{ type: 'volume', source, target: '/data', volume: { driver, driverOptions, labels: {} } }],
});
const timeZone = (parts) => ({
  mounts: [{ type: 'bind', source: '/etc/localtime', target: '/etc/localtime', readOnly: true, ...parts }],
});
const secrets = (source) => ({ files: { secrets: [{ source }], configs: [] } });
const security = { noNewPrivileges: false, labelOptions: [] };
const devices = { mappings: [], requests: [], cgroupRules: [] };

describe('what amounts to root on a node', () => {
  it.each([
    ['a bind mount', { mounts: [{ type: 'bind', source: '/var/run/docker.sock', target: '/s', readOnly: true }] }],
    ['a writable time zone', timeZone({ readOnly: false })],
    ['a path through the time zone', timeZone({ source: '/etc/localtime/../shadow' })],
    ['a time zone that is created', timeZone({ createSource: true })],
    ['a time zone that shares its mounts', timeZone({ propagation: 'rshared' })],
    ['a pinned time zone', timeZone({ project: { stack: 'shop', pin: { volume: 'shop_zone' } } })],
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
    ['reading /etc/localtime', timeZone()],
    ['reading /etc/timezone', timeZone({ source: '/etc/timezone' })],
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

  it('lets an operator change such a service into one without root', () => {
    expect(denialOf(operator, service('shop'), service('shop', { privileged: true }))).toBeUndefined();
  });

  it('lets an operator scale a service whose volume an engine has as a bind, but not create one', () => {
    const facts = { volumes: [{ Name: 'v', Driver: 'local', Options: { o: 'bind' } }], ownPorts: [] };
    const before = service('shop', volume('v'));
    const scaled = { ...before, spec: { ...before.spec, mode: { kind: 'replicated', replicas: 9 } } };
    expect(denialOf(operator, scaled, before, facts)).toBeUndefined();
    expect(denialOf(operator, before, undefined, facts)).toContain('expose its node');
  });
});

describe('a user with stacks', () => {
  it.each([
    ['a service of another stack', service('blog'), 'belongs to another stack'],
    ['a service without a stack', service(undefined), `needs the label ${STACK_LABEL}=shop`],
    ["another stack's secret", service('shop', secrets('blog_key')), 'secret "blog_key" belongs to another stack'],
    ['a secret without a stack', service('shop', secrets('loose')), 'secret "loose" belongs to no stack'],
    [
      "another stack's network",
      service('shop', {}, { networks: [{ target: 'blog_net', aliases: [] }] }),
      'network "blog_net"',
    ],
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
      { networks: [{ target: 'shared', aliases: [] }] },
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

const logging = (name, options) => [
  {},
  { logDriver: { name, options } },
  { LogConfig: { Type: name, Config: options } },
];
const driver = (Options) => [
  volume('v', Options),
  {},
  { Mounts: [{ Type: 'volume', Source: 'v', VolumeOptions: { DriverConfig: { Options } } }] },
];

describe('a service and a container with the same setting', () => {
  it.each([
    ['root', { privileged: true }, {}, { Privileged: true }],
    ['root', { capabilityAdd: ['NET_ADMIN'] }, {}, { CapAdd: ['NET_ADMIN'] }],
    ['root', { devices: { ...devices, cgroupRules: ['a'] } }, {}, { DeviceCgroupRules: ['a'] }],
    ['root', { devices: { ...devices, requests: [{ count: 1 }] } }, {}, { DeviceRequests: [{ Count: 1 }] }],
    ['root', { security: { ...security, labelOptions: ['disable'] } }, {}, { SecurityOpt: ['label=disable'] }],
    ['root', {}, { networks: [{ target: 'host', aliases: [] }] }, { NetworkMode: 'host' }],
    ['root', { mounts: [{ type: 'bind', source: '/', target: '/host' }] }, {}, { Binds: ['/:/host'] }],
    ['root', ...driver({ o: 'bind' })],
    ['admin', ...logging('syslog', { 'syslog-address': 'unix:///run/x' })],
    ['admin', ...logging('fluentd', {})],
    ['admin', ...logging('', { 'syslog-address': 'unix:///run/x' })],
    ['open', ...logging('', { 'max-size': '1m' })],
    ['open', ...logging('journald', { tag: 'x' })],
    ['open', ...driver({ type: 'nfs' })],
    ['open', { security: { ...security, noNewPrivileges: true } }, {}, { SecurityOpt: ['no-new-privileges'] }],
    ['open', { capabilityDrop: ['ALL'], sysctls: { a: 'b' } }, {}, { CapDrop: ['ALL'], Sysctls: { a: 'b' } }],
  ])('are both %s: %j %j', (level, container, task, HostConfig) => {
    const before = service('shop', container, task);
    const inspected = { Name: '/c', Config: { Labels: {} }, HostConfig };
    expect({
      createsService: denialOf(operator, before) === undefined,
      createsContainer: checkEngineBody('container', { HostConfig }).refused.length === 0,
      changesService: denialOf(operator, service('shop', { ...container, image: 'new' }, task), before) === undefined,
      entersContainer: containerEntryDenial(storeWith(), operator, inspected, []) === undefined,
    }).toEqual({
      createsService: level === 'open',
      createsContainer: level === 'open',
      changesService: level !== 'root',
      entersContainer: level !== 'root',
    });
  });

  it("cannot point an admin's log driver elsewhere", () => {
    const at = (address) => service('shop', {}, logging('syslog', { 'syslog-address': address })[1]);
    expect(denialOf(operator, at('unix:///run/x'), at('udp://logs'))).toContain('the log driver syslog');
  });
});

describe('a port of Skep', () => {
  const publishing = (publishedPort, protocol, image = 'a') => {
    const { spec, ...rest } = service('shop', { image });
    return { ...rest, spec: { ...spec, endpoint: { ports: [{ targetPort: 80, publishedPort, protocol }] } } };
  };
  const facts = { volumes: [], ownPorts: [8443] };

  it.each([[2376], [2377], [2378], [9323], [9324], [8443], [7789, 'udp'], [7791, 'udp']])(
    'such as %d can be published only by an admin',
    (port, protocol) => {
      expect(denialOf(operator, publishing(port, protocol), undefined, facts)).toContain(`Port ${port}/`);
      expect(denialOf(admin, publishing(port, protocol), undefined, facts)).toBeUndefined();
      expect(denialOf(operator, publishing(port, protocol, 'b'), publishing(port, protocol), facts)).toBeUndefined();
    },
  );

  it('leaves the other protocol free', () => {
    expect(denialOf(operator, publishing(2378, 'udp'))).toBeUndefined();
  });
});

describe("another program's port", () => {
  const taking = (value, numbers, image = 'a') => {
    const { spec, ...rest } = service('shop', { image });
    const labelled = { ...spec.annotations, labels: { ...spec.annotations.labels, [TAKE_PORTS_LABEL]: value } };
    const ports = numbers.map((publishedPort) => ({ targetPort: 80, publishedPort }));
    return { ...rest, spec: { ...spec, annotations: labelled, endpoint: { ports } } };
  };

  it('can be taken only by an admin', () => {
    expect(denialOf(operator, taking('true', [80]), taking('false', [80]))).toContain(TAKE_PORTS_LABEL);
    expect(denialOf(operator, taking('true', [80, 22]), taking('true', [80]))).toContain('Adding a port');
    expect(denialOf(admin, taking('true', [80]))).toBeUndefined();
  });

  it('stays taken through updates by an operator, who can also give it back', () => {
    expect(denialOf(operator, taking('true', [80], 'b'), taking('true', [80]))).toBeUndefined();
    expect(denialOf(operator, taking('false', [80]), taking('true', [80]))).toBeUndefined();
  });
});

it("lets only an admin give a service another container's anonymous volumes", () => {
  const importing = (id) => {
    const { spec, ...rest } = service('shop', {});
    const labels = { ...spec.annotations.labels, [IMPORTED_FROM_LABEL]: id };
    return { ...rest, spec: { ...spec, annotations: { ...spec.annotations, labels } } };
  };
  expect(denialOf(operator, importing('other'), importing('own'))).toContain(IMPORTED_FROM_LABEL);
  expect(denialOf(admin, importing('other'))).toBeUndefined();
});

it('lets only an admin write the record of an import', () => {
  const object = aConfig({
    spec: { annotations: { name: 'shop.compose-import', labels: { [IMPORT_RECORD_LABEL]: '{}' } } },
  });
  const change = { preconditions: [], actions: [{ action: 'create', kind: 'config', object }] };
  expect(computeChangeDenial(new Store(), operator, change)).toContain('record of an import');
});

describe("a volume's owner", () => {
  const labelled = (Name, stack) => ({ volumes: [{ Name, Labels: { [STACK_LABEL]: stack } }], ownPorts: [] });
  const withLabels = (source, labels) => {
    const { spec, ...rest } = service('shop', volume(source));
    const all = { ...spec.annotations.labels, ...labels };
    return { ...rest, spec: { ...spec, annotations: { ...spec.annotations, labels: all } } };
  };

  it('is the stack in its label, also when that stack is gone, and whatever its name', () => {
    const mounting = (name, stack) => denialOf(ci, service('shop', volume(name)), undefined, labelled(name, stack));
    expect(mounting('shop_us_data', 'shop_us')).toContain('belongs to another stack');
    expect(mounting('legacy', 'shop')).toBeUndefined();
    expect(mounting('shop_eu_old', 'shop')).toBeUndefined();
  });

  it('is the stack in its pin while its node is away', () => {
    const pin = { id: 'shop_us_data', meta: {}, stack: 'shop_us' };
    const store = Store.of(1, [{ kind: 'pin', object: pin }]);
    const actions = [{ action: 'create', kind: 'service', object: service('shop', volume(pin.id)) }];
    expect(computeChangeDenial(store, ci, { actions })).toContain('belongs to another stack');
    expect(visiblePin(store, ci, pin)).toBeUndefined();
  });

  it.each([
    'shop_{{.Service.Labels.region}}_data',
    'shop_{{.Node.Hostname}}',
    'shop_e{{if eq .Task.Slot "2"}}u_data{{end}}',
    'shop_u{{.Task.Slot}}',
    '{{.Task.Name}}',
  ])('is not bypassed by the template %s', (source) => {
    const denial = denialOf(ci, withLabels(source, { region: 'eu' }), undefined, labelled('shop_u1', 'gone'));
    expect(denial).toMatch(/not in a stack of ci|could be that of another stack/);
  });

  it.each(['shop_data_{{.Task.Slot}}', '{{.Service.Name}}_{{.Node.ID}}', 'shop_{{.Service.Labels.region}}_data'])(
    'allows the template %s',
    (source) => expect(denialOf(ci, withLabels(source, { region: 'us' }))).toBeUndefined(),
  );

  it('is checked again when a label changes what a template expands to', () => {
    const inRegion = (region) => withLabels('shop_{{.Service.Labels.region}}_data', { region });
    expect(denialOf(ci, inRegion('eu'), inRegion('us'))).toContain('volume "shop_eu_data"');
  });

  it('cannot be set to another stack', () => {
    const [mount] = volume('shop_data').mounts;
    const mounts = [{ ...mount, volume: { ...mount.volume, labels: { [STACK_LABEL]: 'blog' } } }];
    expect(denialOf(ci, service('shop', { mounts }))).toContain('belongs to another stack');
  });
});

describe("another stack's names", () => {
  const named = (name, task) => {
    const { spec, ...rest } = service('shop', {}, task);
    return { ...rest, spec: { ...spec, annotations: annotations(name, 'shop') } };
  };

  it.each(['blog_db', 'Blog_db', 'shop_eu_db'])('such as %s cannot be taken', (name) => {
    expect(denialOf(ci, named(name))).toContain(`The name "${name}" belongs to another stack`);
    expect(denialOf(ci, named('web', { networks: [{ target: 'shared', aliases: [name] }] }))).toContain(name);
    const actions = [{ action: 'create', kind: 'secret', object: secret(name, 'shop') }];
    expect(computeChangeDenial(storeWith(), ci, { actions })).toContain(name);
    expect(denialOf(operator, named(name))).toBeUndefined();
  });

  it('leave names without a known stack free', () => {
    expect(denialOf(ci, named('my_db'))).toBeUndefined();
  });

  it('are missing from nodes, networks and messages', () => {
    const store = storeWith();
    const description = { volumes: { names: ['blog_data', 'shop_data'] } };
    const node = aNode({ description, containerAttachments: [{ containerId: 'c', name: 'blog_tool' }] });
    const { object } = computeVisible(store, ci, { kind: 'node', object: node });
    expect([object.description.volumes.names, object.containerAttachments]).toEqual([['shop_data'], []]);
    const seesNetwork = (view) =>
      computeVisible(view, ci, { kind: 'network', object: view.get('network', 'blog_net') });
    expect(seesNetwork(store)).toBeUndefined();
    expect(seesNetwork(storeWith(service('shop', {}, { networks: [{ target: 'blog_net' }] })))).toBeDefined();
    expect(hideOtherNames(store, ci, 'Taken by service "shop_eu_web", not by volume shop_data.')).toBe(
      'Taken by service <of another stack>, not by volume shop_data.',
    );
  });
});

describe('a value that a viewer may not see', () => {
  const options = { o: 'username=alice,pass=a1,password=hunter2' };
  const hiding = service(
    'shop',
    { env: ['URL=postgres://app:s3cret@db/x', 'DEBUG=1', 'KEY=pre-fix{{.Task.Slot}}'], ...volume('v', options) },
    { logDriver: { name: 'local', options: { 'max-size': 'MARK' } } },
  );
  const shown = (principal, error, store = storeWith(hiding)) => {
    const object = { ...aTask(), serviceId: hiding.id, spec: hiding.spec.task, status: { error } };
    return computeVisible(store, principal, { kind: 'task', object }).object.status.error;
  };

  it.each([
    ['bad options username=alice,pass=a1,password=****', 'bad options <redacted>,<redacted>,password=****'],
    ["invalid size: 'MARK'", "invalid size: '<redacted>'"],
    ['password s3cret was refused for pre-fix7', 'password <redacted> was refused for <redacted>7'],
    [
      'failed to mount a:b, data: key=of-an-existing-volume: no such device',
      'failed to mount a:b, data: <redacted>: no such device',
    ],
    ['task: unhealthy container: …cret@db/x is down', 'task: unhealthy container: …<redacted> is down'],
    ['its probe said (…cret@db/x is down)', 'its probe said (…<redacted> is down)'],
    ['no node (a, b, …)', 'no node (a, b, …)'],
    ['exit code 1', 'exit code 1'],
  ])("is hidden in the task's error %j", (error, expected) => {
    expect(shown(viewer, error)).toBe(expected);
    expect(shown(operator, error)).toBe(error);
  });

  it("is hidden in a service's update status, a pin's last error and a container's error", () => {
    const object = { ...hiding, updateStatus: { message: 'paused: hunter2' } };
    const store = storeWith(object);
    const pin = { id: 'v', backup: { error: 'dump: s3cret' } };
    const container = { Config: { Env: ['A=hunter2'] }, State: { Error: 'bad hunter2' } };
    const answers = [
      computeVisible(store, viewer, { kind: 'service', object }),
      visiblePin(store, viewer, pin),
      redactEngineAnswer('container', container),
    ];
    expect(JSON.stringify(answers)).not.toMatch(/hunter2|s3cret/);
    expect(JSON.stringify(answers).match(/(paused:|dump:|bad) <redacted>/g)).toHaveLength(3);
  });

  it("is hidden in the output of a container's health check", () => {
    const container = { Config: { Env: ['A=hunter2'] }, State: { Health: { Log: [{ Output: 'bad hunter2' }] } } };
    expect(redactEngineAnswer('container', container).State.Health.Log).toEqual([{ Output: 'bad <redacted>' }]);
  });

  it('is hidden in the recorded output of a volume after its service has gone', () => {
    const pinWith = (output) => {
      const record = { error: `The dump failed: ${output}. Try again.`, quoted: { outputs: [output] } };
      const { error } = record;
      return {
        ...{ id: 'v', backup: { ...record, verification: record } },
        history: { items: [{ ...record, unhealthy: error, notes: [error], parameters: { failure: error } }] },
      };
    };
    const pin = pinWith('no user: hunter2');
    expect(visiblePin(storeWith(), viewer, pin)).toEqual(pinWith('<redacted>'));
    expect(visiblePin(storeWith(), operator, pin)).toEqual(pin);
  });

  it("does not cost a viewer the repository's error", () => {
    const pin = { id: 'v', backup: { error: 'The service was paused. restic on node w1 could not save: disk full.' } };
    expect(visiblePin(storeWith(), viewer, pin)).toEqual(pin);
  });

  it("is hidden after its version has left the service's history", () => {
    const runs = [
      { startedAtMs: 10, state: 'failed', message: 'in any words: bad hunter2' },
      { startedAtMs: 30, state: 'failed', message: 'task t2 in slot 1: no route' },
    ];
    const failureReason = 'task t3 is starting (bad hunter2)';
    const updateStatus = { startedAtMs: 10, message: `update paused: ${failureReason}`, failureReason };
    const history = { version: 12, sinceAtMs: 20, former: [] };
    const object = { ...service('shop'), specVersion: 12, history, updateStatus, jobStatus: { runs } };
    const task = { ...aTask(), serviceId: object.id, specVersion: 1, spec: hiding.spec.task, status: { error: 'x' } };
    const store = Store.of(1, [
      { kind: 'service', object },
      { kind: 'task', object: task },
    ]);
    const seen = computeVisible(store, viewer, { kind: 'service', object }).object;
    expect([seen.updateStatus, ...seen.jobStatus.runs].map(({ message }) => message)).toEqual([
      'update paused: <redacted>',
      '<redacted>',
      'task t2 in slot 1: no route',
    ]);
    const state = { message: `run 1 failed: ${runs[0].message}`, lastError: 'bad s3cret' };
    expect(visibleServiceTexts(store, viewer, object.id, state)).toEqual({
      message: 'run 1 failed: <redacted>',
      lastError: 'bad <redacted>',
    });
  });

  it("is hidden in the failed updates of a service's former versions", () => {
    const former = [
      { version: 4, sinceAtMs: 30, failureReason: 'as s3cret is wrong' },
      { version: 3, sinceAtMs: 20, failureReason: 'as the-dropped-value is wrong' },
    ].map(({ failureReason, ...version }) => ({
      ...version,
      changes: differenceOf(hiding.spec, hiding.spec),
      updateStatus: { startedAtMs: version.sinceAtMs, failureReason, message: `halted ${failureReason}` },
    }));
    const object = { ...hiding, history: { version: 5, sinceAtMs: 40, former } };
    const { history } = computeVisible(storeWith(object), viewer, { kind: 'service', object }).object;
    expect(history.former.map(({ updateStatus }) => updateStatus)).toMatchObject([
      { message: 'halted as <redacted> is wrong', failureReason: 'as <redacted> is wrong' },
      { message: 'halted <redacted>', failureReason: '<redacted>' },
    ]);
  });

  it("is hidden from operators too if it is in the cluster's settings", () => {
    const { spec, ...cluster } = aCluster();
    const defaultLogDriver = { name: 'splunk', options: { 'splunk-token': 'TOKEN' } };
    const store = Store.of(1, [{ kind: 'cluster', object: { ...cluster, spec: { ...spec, defaultLogDriver } } }]);
    expect([operator, admin].map((one) => shown(one, 'bad TOKEN', store))).toEqual(['bad <redacted>', 'bad TOKEN']);
  });
});
