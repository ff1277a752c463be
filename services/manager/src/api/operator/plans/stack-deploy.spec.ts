import { type deployStack, planStack, removeStacks } from '@skep/deploy';
import { type Control, READ } from '@skep/deploy/control';
import { emptyNetworkSpec, emptyServiceSpec, STACK_LABEL } from '@skep/objects';
import { aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { resolveService } from '../../../state/references.ts';
import { createControlHandlers } from '../control-handlers.ts';
import { aCall, controlFixture, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { submit } from '../../../../testing/deploy-world.ts';
import { aLeader } from '../../../../testing/release-world.ts';

const labels = { [STACK_LABEL]: 'shop' };

/** The deploy library on the real handlers, called in-process. No controller runs. */
function cluster() {
  const { dependencies, store } = controlFixture();
  let made = 0;
  const objectId = () => String((made += 1)).padStart(25, 'x');
  const counting = { ...dependencies, random: { ...dependencies.random, objectId } };
  const handlers = createControlHandlers(counting);
  const { Stacks } = operatorApiOf(counting);
  aLeader(counting, { Control: handlers });
  // No release ends here, so a deploy takes over from the one before instead of following it.
  const stacks = new Proxy(
    {},
    { get: (_, method) => (request) => Stacks[method]({ ...request, waits: false }, aCall()) },
  );
  const control = Object.fromEntries(
    Object.entries(handlers).map(([name, handler]) => [
      name,
      (request: never) => (handler as (...call: unknown[]) => unknown)(request, aCall()),
    ]),
  ) as unknown as Control;
  const deploy = async (request: Parameters<typeof deployStack>[1]) => {
    const steps: string[] = [];
    await submit(control, request, {
      stacks,
      onStep: (step) => 'name' in step && steps.push(`${step.name} ${step.action}`),
    });
    return steps;
  };
  const names = (kind: 'secret' | 'config') =>
    store.view
      .list(kind)
      .map(({ spec }) => spec.annotations.name)
      .sort();
  const web = () => resolveService(store.view, 'shop_web');
  return { control, store, deploy, names, web };
}

function service(
  name: string,
  { secrets = [] as string[], configs = [] as string[], networks = [] as string[], port = 0 },
) {
  const spec = emptyServiceSpec(name, 'web:1');
  const reference = (source: string) => ({ source, name: '', target: `/${source.slice(0, 8)}`, uid: 0, gid: 0 });
  const files = { secrets: secrets.map(reference), configs: configs.map(reference) };
  const attachments = networks.map((target) => ({ target, aliases: [] }));
  const endpoint = { ports: port === 0 ? [] : [{ name: '', targetPort: 80, publishedPort: port }] };
  const task = { ...spec.task, networks: attachments, container: { ...spec.task.container, files } };
  return { spec: { ...spec, annotations: { name, labels }, task, endpoint }, modePlace: 'compose.yml:1:1' };
}

/** What was written besides the records of the deploy itself. */
function writesSince(store, versionIndex) {
  const events = store.view.changes.after(versionIndex, 100).flatMap((commit) => commit.events);
  return events.filter(({ kind }) => !['revision', 'upgrade', 'audit'].includes(kind));
}

function shop(content: string, kind: 'secret' | 'config' = 'secret', name = 'shop_key') {
  const files = [{ kind, spec: { annotations: { name, labels }, data: btoa(content) } }];
  const services = [service('shop_web', { [`${kind}s`]: [name] })];
  return { stack: 'shop', desired: { networks: [], volumes: [], files, services } };
}

describe.each(['secret', 'config'] as const)('the versions of a %s', (kind) => {
  it('follow its content, and are reused', async () => {
    const { deploy, store, web } = cluster();
    await deploy(shop('one', kind));
    const { versionIndex } = store.view;
    expect(await deploy(shop('one', kind))).toEqual(['shop_key unchanged', 'shop_web unchanged']);
    expect(writesSince(store, versionIndex)).toEqual([]);
    expect(await deploy(shop('two', kind))).toEqual(['shop_key.v2 created', 'shop_web updated']);
    expect(web().spec.task.container.files?.[`${kind}s`]).toMatchObject([{ name: 'shop_key.v2', target: '/shop_key' }]);
    expect(await deploy(shop('two', kind))).toEqual(['shop_key.v2 unchanged', 'shop_web unchanged']);
    expect(await deploy(shop('one', kind))).toEqual(['shop_key unchanged', 'shop_web updated']);
  });

  it('stay while the history or a live task uses them', async () => {
    const { deploy, store, names, web } = cluster();
    await deploy(shop('1', kind));
    const task = aTask({ serviceId: 'removed', spec: web().spec.task, status: { state: 'running' } });
    store.seed({ action: 'create', kind: 'task', object: task });
    for (let version = 2; version <= 12; version += 1) await deploy(shop(String(version), kind));
    expect(names(kind)).toHaveLength(12);
    expect(await deploy(shop('13', kind))).toEqual(['shop_key.v13 created', 'shop_web updated']);
    expect(await deploy(shop('13', kind))).toContain('shop_key.v2 removed');
    store.seed({ action: 'remove', kind: 'task', id: task.id });
    expect(await deploy(shop('13', kind))).toContain('shop_key removed');
    expect(names(kind)).toHaveLength(11);
  });

  it('fit the longest name', async () => {
    const { deploy, names } = cluster();
    for (const content of ['one', 'two', 'two']) await deploy(shop(content, kind, 'k'.repeat(64)));
    expect(names(kind)).toEqual([`${'k'.repeat(61)}.v2`, 'k'.repeat(64)]);
  });
});

describe('a secret whose file is missing', () => {
  const withoutFile = (notices = []) => {
    const { desired } = shop('');
    const files = desired.files.map((file) => ({ ...file, missingFile: '/key' }));
    return { stack: 'shop', desired: { ...desired, files }, onNotice: (text) => notices.push(text) };
  };

  it.each([
    [['one', 'two'], 'shop_key.v2'],
    [['one', 'two', 'one'], 'shop_key'],
  ])('keeps the version that runs after %j', async (contents, name) => {
    const { control, deploy, store } = cluster();
    for (const content of contents) await deploy(shop(content));
    const [notices, { versionIndex }] = [[], store.view];
    expect(await planStack(control, withoutFile())).toMatchObject({ services: [{ fields: [] }], secrets: [] });
    expect(await deploy(withoutFile(notices))).toEqual(['shop_web unchanged']);
    expect(notices).toEqual([`secret shop_key: the file /key is missing, so the stack keeps ${name}.`]);
    expect(writesSince(store, versionIndex)).toEqual([]);
  });

  it('is an error if the stack has no version', async () => {
    await expect(cluster().deploy(withoutFile())).rejects.toThrow(/^secret shop_key: .* no version of it[^\n]*$/);
  });
});

describe('a stack', () => {
  it.each([
    ['edge', 'shop'],
    ['shop', 'edge'],
  ])('is removed with one that uses its network, as %s %s', async (...stacks) => {
    const { control, deploy, names } = cluster();
    const annotations = { name: 'front', labels: { [STACK_LABEL]: 'edge' } };
    await control.createNetwork({ spec: { ...emptyNetworkSpec('front'), annotations } }, READ);
    const services = [service('shop_web', { networks: ['front'] })];
    await deploy({ stack: 'shop', desired: { networks: [], volumes: [], files: [], services } });
    let nowMs = 0;
    const options = { clock: { monotonicMs: () => nowMs, sleep: async (ms) => void (nowMs += ms) }, onStep() {} };
    await expect(removeStacks(control, [...stacks, 'typo'], options)).rejects.toThrow('nothing was removed');
    await removeStacks(control, stacks, options);
    expect(names('network')).not.toContain('front');
    expect(names('service')).toEqual([]);
  });

  it('is planned without a write, and without the content of secrets', async () => {
    const { control, deploy, store } = cluster();
    await deploy(shop('one'));
    const { versionIndex } = store.view;
    const plan = await planStack(control, shop('hunter2'));
    expect(plan.secrets).toMatchObject([{ name: 'shop_key.v2', deed: 'create' }]);
    expect(plan.services[0]?.fields).toEqual([
      { path: 'task.container.files.secrets[0].source', before: 'shop_key', after: 'shop_key.v2' },
    ]);
    expect(plan.services[0]?.fileKeys.items).toEqual([
      { path: 'secrets', before: 'key (target: /shop_key)', after: 'key.v2 (target: /shop_key)' },
    ]);
    expect(JSON.stringify(plan)).not.toMatch(new RegExp(`hunter2|${btoa('hunter2')}`));
    expect(writesSince(store, versionIndex)).toEqual([]);
  });

  it('is refused with all of its problems before the first write', async () => {
    const { control, deploy, store } = cluster();
    await deploy(shop('one'));
    const other = (name: string) => ({ name, labels: { [STACK_LABEL]: 'blog' } });
    await control.createNetwork({ spec: { ...emptyNetworkSpec('shared'), annotations: other('shared') } }, READ);
    await control.createService({ spec: { ...service('blog', { port: 80 }).spec, annotations: other('blog') } }, READ);
    const { versionIndex } = store.view;
    const web = service('shop_web', { port: 80, networks: ['edge'], secrets: ['tls'] });
    const api = service('shop_api', {});
    const services = [
      { ...web, spec: { ...web.spec, mode: { kind: 'global' as const } } },
      { ...api, spec: { ...api.spec, dependsOn: { services: [{ service: 'shop_web' }] } } },
      service('shop_a', { port: 81 }),
      service('shop_b', { port: 81 }),
    ];
    const networks = [{ ...emptyNetworkSpec('shared'), annotations: { name: 'shared', labels } }];
    const error = await deploy({ stack: 'shop', desired: { ...shop('two').desired, networks, services } }).catch(
      (e) => e,
    );
    expect(error.message.split('\n')).toEqual([
      expect.stringContaining('cannot change the mode from replicated to global'),
      expect.stringContaining('network shared: belongs to stack "blog"'),
      expect.stringContaining('network edge: is external, but does not exist'),
      expect.stringContaining('secret tls: is external, but does not exist'),
      expect.stringContaining('service shop_web: Port 80/tcp is already published by service "blog"'),
      expect.stringContaining('service shop_b: Port 81/tcp is already published by service "shop_a"'),
    ]);
    expect(writesSince(store, versionIndex)).toEqual([]);
  });

  it('is removed with all versions, and names a task that does not stop', async () => {
    const { control, deploy, store, names, web } = cluster();
    for (const content of ['one', 'two']) await deploy(shop(content));
    const task = aTask({ serviceId: web().id, status: { state: 'running' } });
    store.seed({ action: 'create', kind: 'task', object: task });
    let nowMs = 0;
    const clock = { monotonicMs: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
    await expect(removeStacks(control, ['shop'], { clock, onStep: () => undefined })).rejects.toThrow(
      `task ${task.id}`,
    );
    expect(names('secret')).toEqual([]);
  });

  it('says why its removal waits, and stays if a rollback does not end', async () => {
    const { control, deploy, names } = cluster();
    await deploy(shop('one'));
    let nowMs = 0;
    const clock = { monotonicMs: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
    const stacks = { listRevisions: async () => ({ revisions: [{ state: 'applying' }] }) };
    const steps = [];
    const removal = removeStacks(control, ['shop'], {
      clock,
      stacks,
      onStep: (step) => steps.push([nowMs, step.message]),
    });
    await expect(removal).rejects.toThrow('stack cancel shop');
    expect(steps).toEqual([[0, expect.stringContaining('Waiting up to 1')]]);
    expect(names('service')).not.toEqual([]);
  });
});
