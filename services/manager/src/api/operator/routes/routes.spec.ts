import { formatRoute, parseRoute } from '@skep/compose/values';
import { emptyPlacement, emptyServiceSpec, ROUTES_LABEL, STACK_LABEL } from '@skep/objects';
import { aNode, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { submit } from '../../../../testing/deploy-world.ts';
import { aLeader } from '../../../../testing/release-world.ts';
import { aCall, controlFixture, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { FakeAcme } from '../../../../testing/fake-acme.ts';
import { directoryOf, routesByHost } from '../../../routes/wanted-certificates.ts';

const HASH = `$2y$05$${'a'.repeat(53)}`;
const SETTINGS = { enabled: true, email: '', constraints: [], trustedProxies: [], accessLog: false };

const base64 = (text) => Buffer.from(text).toString('base64');
const routes = (...texts) => ({ routes: { items: texts.map((text) => parseRoute(text).value) } });
const ports = (publishedPort, publishMode) => ({
  endpoint: { ports: [{ name: '', targetPort: 80, publishedPort, publishMode }] },
});

function specOf(name, { labels = {}, ...rest } = {}) {
  const stack = name.includes('_') ? { [STACK_LABEL]: name.split('_')[0] } : {};
  return { ...emptyServiceSpec(name, 'web:1'), annotations: { name, labels: { ...stack, ...labels } }, ...rest };
}

function cluster() {
  const { dependencies, store } = controlFixture();
  let made = 0;
  const objectId = () => String((made += 1)).padStart(25, 'x');
  const user = { annotations: { name: 'ci', labels: {} }, role: 'operator', stacks: ['shop'] };
  store.seed({ action: 'create', kind: 'user', object: { id: 'ci', spec: user, certificateFingerprint: '' } });
  const acme = new FakeAcme(dependencies.clock);
  const api = operatorApiOf({
    ...dependencies,
    loadAcme: async () => acme.adapter(),
    dashboardPort: 2378,
    random: { ...dependencies.random, objectId },
  });
  aLeader(dependencies, api);
  const as = (userId) => aCall(userId && { caller: { kind: 'user', userId, fingerprint: '', address: 'a:1' } });
  const clientOf = (handlers) =>
    Object.fromEntries(Object.entries(handlers).map(([method, run]) => [method, (request) => run(request, as())]));
  const control = clientOf(api.Control);
  const stored = (name) => store.view.byName('service', name);
  return {
    store,
    control,
    acme,
    stored,
    create: (name, fields, userId) => api.Control.createService({ spec: specOf(name, fields) }, as(userId)),
    update: (name, fields) =>
      control.updateService({
        serviceId: stored(name).id,
        versionIndex: stored(name).meta.versionIndex,
        spec: specOf(name, fields),
      }),
    secret: (name, text, labels = {}) =>
      control.createSecret({ spec: { annotations: { name, labels }, data: base64(text) } }),
    routesOf: (name) => stored(name).spec.routes?.items.map(formatRoute),
    enable: (changes) =>
      api.Proxy.updateProxy(
        { settings: { ...SETTINGS, ...changes }, versionIndex: store.view.cluster().meta.versionIndex },
        as(),
      ),
    retry: (name, userId) => api.Proxy.retryCertificate({ name }, as(userId)),
    getProxy: () => api.Proxy.getProxy({}, as()),
    list: async (userId) => (await api.Proxy.listRoutes({}, as(userId))).routes,
    deploy: (fields, users) => {
      const annotations = { name: 'shop_users', labels: { [STACK_LABEL]: 'shop' } };
      const files = users === undefined ? [] : [{ kind: 'secret', spec: { annotations, data: base64(users) } }];
      const services = [{ spec: specOf('shop_web', fields), modePlace: '' }];
      const request = { stack: 'shop', prune: true, desired: { networks: [], volumes: [], files, services } };
      return submit(control, request, { stacks: clientOf(api.Stacks) });
    },
  };
}

describe("a service's routes", () => {
  it('survive an update from a client that does not know them, as its backup policies do', async () => {
    const { create, update, stored, routesOf } = cluster();
    const { task } = specOf('web');
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly: false, tmpfsSizeBytes: 0 }];
    const mounted = { task: { ...task, container: { ...task.container, mounts } } };
    const retention = { last: 1, hourly: 0, daily: 0, weekly: 0, monthly: 0, yearly: 0 };
    const backups = { items: [{ volume: 'data', method: 'stop', retention, dumpCommand: [], restoreCommand: [] }] };
    await create('web', { ...mounted, ...routes('a.test'), backups });
    await update('web', { ...mounted, mode: { kind: 'replicated', replicas: 2 } });
    expect([routesOf('web'), stored('web').spec.backups]).toEqual([['a.test'], backups]);
    await update('web', { ...mounted, ...routes(), backups: { items: [] } });
    expect([routesOf('web'), stored('web').spec.backups]).toEqual([undefined, undefined]);
    expect(stored('web').updateStatus).toBeUndefined();
  });

  it('follow their Compose file, and the versions of its secrets', async () => {
    const { deploy, routesOf, control } = cluster();
    const guarded = routes('a.test,basic-auth=shop_users');
    await deploy(guarded, `ann:${HASH}`);
    await deploy(guarded, `bob:${HASH}`);
    expect(routesOf('shop_web')).toEqual(['a.test,basic-auth=shop_users.v2']);
    await expect(control.removeSecret({ reference: 'shop_users.v2' })).rejects.toThrow('in use by service shop_web');
    await deploy({});
    expect(routesOf('shop_web')).toBeUndefined();
  });

  it('follow the label while there is one', async () => {
    const { deploy, update, routesOf } = cluster();
    const labelled = (text) => ({ labels: { [ROUTES_LABEL]: text } });
    await deploy(labelled('a.test:81\n b.test,basic-auth=users'), `ann:${HASH}`);
    expect(routesOf('shop_web')).toEqual(['a.test:81', 'b.test,basic-auth=shop_users']);
    await deploy(labelled('b.test,basic-auth=users'), `bob:${HASH}`);
    expect(routesOf('shop_web')).toEqual(['b.test,basic-auth=shop_users.v2']);
    await expect(update('shop_web', labelled('a.test,tls=on'))).rejects.toThrow(`labels.${ROUTES_LABEL}: invalid`);
    await expect(update('shop_web', { ...labelled('a.test'), ...routes('c.test') })).rejects.toThrow('its label');
    await update('shop_web', {});
    expect(routesOf('shop_web')).toBeUndefined();
  });

  it('keep a host in one stack, and a path in one service', async () => {
    const { create, enable } = cluster();
    await enable({ dashboard: parseRoute('ui.test').value });
    await create('blog_web', routes('a.test', '*.b.test,tls=internal'));
    await expect(create('shop_web', routes('a.test/shop'))).rejects.toThrow('used by service "blog_web"');
    await expect(create('shop_web', routes('a.test/shop'), 'ci')).rejects.toThrow('belongs to another stack');
    await expect(create('shop_web', routes('x.b.test'), 'ci')).rejects.toThrow('host x.b.test');
    await expect(create('web', routes('ui.test/x'))).rejects.toThrow("is the dashboard's");
    await expect(create('blog_api', routes('a.test:81'))).rejects.toThrow('already leads to service "blog_web"');
    expect((await create('blog_api', routes('a.test/api'))).warnings).toBeUndefined();
    expect((await create('blog_old', routes('a.test/old,tls=off'))).warnings.items[0]).toContain('other TLS options');
  });

  it('are refused with a secret that is missing, foreign, or not what they need', async () => {
    const { create, secret } = cluster();
    await secret('plain', 'ann:hunter2');
    await secret('blog_users', `ann:${HASH}`, { [STACK_LABEL]: 'blog' });
    await expect(create('web', routes('a.test,cert=none'))).rejects.toThrow('routes.items[0].certificate');
    await expect(create('web', routes('a.test,cert=plain'))).rejects.toThrow('cannot use the secret "plain"');
    await expect(create('web', routes('a.test,basic-auth=plain'))).rejects.toThrow(/^(?!.*hunter2).*line 1 has no/);
    await expect(create('shop_web', routes('a.test,basic-auth=blog_users'), 'ci')).rejects.toThrow('secret');
  });

  it('warn while the proxy is off', async () => {
    expect((await cluster().create('web', routes('a.test'))).warnings.items[0]).toContain('swarmctl proxy enable');
  });

  it('blame the constraints for a proxy without nodes only if there are any', async () => {
    const { store, enable } = cluster();
    // As before the first worker has registered.
    for (const node of store.view.list('node'))
      store.seed({ action: 'update', kind: 'node', object: { ...node, status: { ...node.status, address: '' } } });
    expect((await enable()).warnings).toEqual([expect.stringContaining('No node is ready yet')]);
    const constrained = await cluster().enable({ constraints: ['node.labels.edge == true'] });
    expect(constrained.warnings).toEqual([expect.stringContaining('No node meets the constraints')]);
  });

  it('can be claimed within the stack while it is retiring, and are listed once', async () => {
    const { create, update, list, store, stored } = cluster();
    await create('shop_web', routes('a.test'));
    store.seed({ action: 'update', kind: 'service', object: { ...stored('shop_web'), retiring: true } });
    await expect(create('blog_web', routes('a.test'))).rejects.toThrow('a host belongs to one stack');
    await create('shop_next', routes('a.test,tls=internal'));
    expect(await list()).toMatchObject([{ serviceName: 'shop_next' }]);
    expect(routesByHost(store.view).get('a.test').tls).toBe('internal');
    expect((await update('shop_web', routes('a.test:81'))).service.retiring).toBe(true);
    expect(await list()).toMatchObject([{ serviceName: 'shop_next' }]);
  });

  it('are listed for those who see the service', async () => {
    const { create, enable, list } = cluster();
    await enable({ dashboard: parseRoute('ui.test').value });
    await create('shop_web', routes('b.test,tls=off'));
    await create('blog_web', routes('a.test'));
    expect(await list()).toMatchObject([
      { serviceName: 'blog_web', healthyBackends: 0, desiredBackends: 1, certificate: { state: 'pending' } },
      { serviceName: 'shop_web', stack: 'shop', certificate: { state: 'none' } },
      { serviceName: '', route: { host: 'ui.test', port: 2378 } },
    ]);
    expect((await list('ci')).map(({ route }) => route.host)).toEqual(['b.test', 'ui.test']);
  });
});

describe('compress and response headers', () => {
  it('go when a file drops them', async () => {
    const { deploy, routesOf, stored } = cluster();
    await deploy(routes('a.test,hsts,compress,remove-header=Server'));
    expect(routesOf('shop_web')).toEqual(['a.test,hsts=true,compress=true,remove-header=Server']);
    await deploy(routes('a.test,hsts'));
    expect(stored('shop_web').spec.routes).toEqual(routes('a.test,hsts').routes);
  });

  it('are refused for the dashboard', async () => {
    await expect(cluster().enable({ dashboard: parseRoute('ui.test,compress').value })).rejects.toThrow('no compress');
  });
});

describe('exact, hsts, protocol=https and the PROXY protocol', () => {
  const BALANCERS = { proxyProtocolFrom: { items: ['10.0.0.0/24'] } };

  it('come with a warning, as any route does, while a proxy is behind', async () => {
    const { store, create, enable } = cluster();
    await enable();
    const status = { state: 'disconnected', address: '10.0.0.1', proxyBehind: true };
    store.seed({
      action: 'create',
      kind: 'node',
      object: aNode({ id: 'n9', status, description: { hostname: 'n9' } }),
    });
    expect((await create('web', routes('a.test'))).warnings.items).toEqual([expect.stringContaining('n9 is behind')]);
  });

  it('survive a client that writes the settings back without them', async () => {
    const { enable, getProxy } = cluster();
    const dashboard = parseRoute('ui.test:2378').value;
    await enable({ ...BALANCERS, dashboard: { ...dashboard, hsts: true } });
    await enable({ dashboard });
    expect((await getProxy()).settings).toMatchObject({ ...BALANCERS, dashboard: { hsts: true } });
    await enable({ proxyProtocolFrom: { items: [] }, dashboard: { ...dashboard, hsts: false } });
    expect((await getProxy()).settings).toEqual({ ...SETTINGS, dashboard });
  });

  it('go when a file or an update drops them', async () => {
    const { deploy, update, routesOf } = cluster();
    await deploy(routes('a.test/x:81,exact', 'a.test/x,hsts,protocol=https'));
    expect(routesOf('shop_web')).toEqual(['a.test/x:81,exact=true', 'a.test/x,protocol=https,hsts=true']);
    await deploy(routes('a.test/x:81'));
    expect(routesOf('shop_web')).toEqual(['a.test/x:81']);
    await update('shop_web', routes('a.test/x:81,hsts'));
    await update('shop_web', routes('a.test/x:81'));
    expect(routesOf('shop_web')).toEqual(['a.test/x:81']);
  });

  it('give a path to two services, once exactly and once as a prefix', async () => {
    const { create, list } = cluster();
    await create('shop_a', routes('a.test/x,exact'));
    await create('shop_b', routes('a.test/x'));
    await expect(create('shop_c', routes('a.test/x$'))).rejects.toThrow('a.test/x$ already leads to service "shop_a"');
    expect(await list()).toMatchObject([{ serviceName: 'shop_b' }, { serviceName: 'shop_a' }]);
  });

  it('allow hsts without TLS only behind a trusted proxy', async () => {
    const { create, enable } = cluster();
    const plain = routes('a.test,tls=off,hsts');
    await expect(create('web', plain)).rejects.toThrow('hsts has no effect');
    await enable({ trustedProxies: ['10.0.0.1'] });
    await create('web', plain);
    expect((await enable()).warnings.at(-1)).toContain('hsts has no effect');
  });
});

describe('the proxy', () => {
  it('and a published port 80 or 443 exclude each other, whichever comes first', async () => {
    const { create, enable, control } = cluster();
    await create('old', ports(443));
    await expect(enable()).rejects.toThrow('Port 443/tcp is already published by service "old"');
    await control.removeService({ reference: 'old' });
    await enable();
    await expect(create('web', ports(80))).rejects.toThrow("Port 80/tcp is used by the cluster's proxy");
    await expect(create('web', ports(80, 'host'))).rejects.toThrow("cluster's proxy");
    await enable({ constraints: ['node.labels.edge==true'] });
    await create('web', ports(80, 'host'));
  });

  it.each([
    [{ email: 'a b@c' }, 'email'],
    [{ acmeDirectory: 'http://ca.test/dir' }, 'acmeDirectory'],
    [{ acmeCa: 'text' }, 'acmeCa'],
    [{ constraints: ['edge'] }, 'constraints[0]'],
    [{ trustedProxies: ['lb.test'] }, 'trustedProxies[0]'],
    [{ proxyProtocolFrom: { items: ['lb.test'] } }, 'proxyProtocolFrom.items[0]'],
    [{ dashboard: parseRoute('ui.test,exact').value }, 'dashboard.exact'],
    [{ dashboard: parseRoute('ui.test,tls=off').value }, 'dashboard.tls'],
  ])('refuses %j', async (changes, place) => {
    await expect(cluster().enable(changes)).rejects.toThrow(`${place}: invalid value`);
  });

  it('says why each of its nodes does not serve', async () => {
    const { store, enable, getProxy } = cluster();
    const proxies = {
      a: { problem: '', serving: true },
      b: { problem: '' },
      c: { problem: 'No haproxy.' },
    };
    for (const [id, proxy] of Object.entries(proxies)) {
      const object = aNode({
        id,
        status: { address: '10.0.0.1' },
        spec: { labels: { edge: '1' } },
        description: { hostname: id, proxy },
      });
      store.seed({ action: 'create', kind: 'node', object });
    }
    expect((await enable({ constraints: ['node.labels.edge==2'] })).warnings[0]).toContain('No node meets');
    await enable({ constraints: ['node.labels.edge==1'] });
    expect((await getProxy()).nodes).toMatchObject([
      { problem: '', starting: false },
      { starting: true },
      { problem: 'No haproxy.', starting: false },
    ]);
  });
});

describe('an update of a routed service', () => {
  const { task } = specOf('web');
  const updating = (config) => ({ update: { maxFailureRatio: 0, ...config } });
  const replicas = (count, config) => ({ mode: { kind: 'replicated', replicas: count }, ...updating(config) });
  const volume = (readOnly) => {
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly, tmpfsSizeBytes: 0 }];
    return { task: { ...task, container: { ...task.container, mounts } } };
  };
  const placed = (rules) => ({ task: { ...task, placement: { ...emptyPlacement(), ...rules } } });
  const START_FIRST = updating({ order: 'start-first' });

  /** The warning of the plan, which must also be that of the write. */
  async function warningOf(given, change = {}, state = 'running') {
    const { store, control, create, update, stored, enable } = cluster();
    const fields = { task, ...routes('a.test'), ...given };
    await enable();
    await create('web', fields);
    const { id: serviceId, spec } = stored('web');
    store.seed({ action: 'create', kind: 'node', object: aNode({ id: 'n1', meshIndex: 9 }) });
    for (let slot = 1; slot <= (spec.mode.replicas ?? 1); slot += 1) {
      const one = aTask({ id: `t${slot}`, serviceId, slot, nodeId: 'n1', desiredState: 'running', status: { state } });
      store.seed({ action: 'create', kind: 'task', object: { ...one, spec: spec.task } });
    }
    const container = { ...fields.task.container, env: ['A=1'] };
    const next = { ...fields, task: { ...fields.task, container }, ...change };
    const { services } = await control.planChanges({ changes: [{ kind: 'service', spec: specOf('web', next) }] });
    const { warnings } = await update('web', next);
    expect(warnings?.items[0]).toBe(services[0].warning);
    return services[0].warning;
  }

  it.each([
    ['one replica', {}, {}, /its only task first, so a.test will be down.*"update_config: { order: start-first }"/],
    ['a route of one path', routes('a.test/api'), {}, /so a.test\/api will be down/],
    ['a read-only volume', volume(true), {}, /order: start-first/],
    ['scaling down to one', replicas(3), replicas(1), /order: start-first/],
    ['no limit on parallelism', replicas(3, { parallelism: 0 }), {}, /all 3 tasks.*parallelism: 1/],
    ['a parallelism of all replicas', replicas(2, { parallelism: 2 }), {}, /all 2 tasks.*parallelism: 1/],
    [
      'no room',
      { ...placed({ maxReplicasPerNode: 1, constraints: ['node.id==n1'] }), ...START_FIRST },
      {},
      /make room/,
    ],
  ])('warns of downtime with %s', async (_, given, change, warning) => {
    expect(await warningOf(given, change)).toMatch(warning);
  });

  it.each([
    ['start-first', {}, START_FIRST],
    ['two replicas', replicas(2)],
    ['a writable volume, which has no remedy', volume(false)],
    ['a host port, which has no remedy', { ...ports(81, 'host'), ...START_FIRST }],
    ['a canary', replicas(2, { parallelism: 0, canary: 1 })],
    ['a change that keeps the task', {}, { task, labels: { a: 'b' } }],
    ['a constraint that its node meets', {}, placed({ constraints: ['node.id==n1'] })],
    ['scaling to zero', {}, replicas(0)],
    ['its first route', routes(), routes('a.test')],
    ['only a redirect', routes('a.test,redirect=b.test')],
    ['no running task', {}, {}, 'starting'],
  ])('does not warn with %s', async (_, ...parts) => {
    expect(await warningOf(...parts)).toBeUndefined();
  });
});

it("lets a stack's operator have a name reach starting tasks", async () => {
  const fields = { labels: { 'com.skep.reach-starting': 'true' } };
  await expect(cluster().create('shop_kv', fields, 'ci')).resolves.toBeDefined();
});

describe('the settings for DNS-01', () => {
  const dns = (source, rest) => ({
    dns: { zones: ['a.test'], provider: 'https://dns.test', secret: { source, name: '' }, ...rest },
  });
  const OFF = { dns: { zones: [], provider: '' } };
  const mounting = (source) => {
    const { task } = specOf('web');
    const files = { secrets: [{ source, name: '', target: 'token', uid: 0, gid: 0 }], configs: [] };
    return { task: { ...task, container: { ...task.container, files } } };
  };

  async function withDns() {
    const world = cluster();
    await world.secret('token', 'user:right\n');
    await world.enable(dns('token'));
    return world;
  }

  it('are tested once, and survive a client that does not know them', async () => {
    const { acme, enable, getProxy } = await withDns();
    const { settings } = await getProxy();
    await enable({ accessLog: true });
    expect((await getProxy()).settings).toEqual({ ...settings, accessLog: true });
    expect([acme.calls, acme.records.size]).toEqual([['followAliases', 'addRecord', 'deleteRecord'], 0]);
  });

  it.each([
    ['Wrong password. No setting was changed.', dns('wrong')],
    ['USER:PASSWORD', dns('bare')],
    ['no such secret', dns('user:hunter2')],
    ['belongs to the stack shop', dns('shop_token')],
    ['used by service web', dns('mounted')],
    ['without credentials', dns('token', { provider: 'https://user:hunter2@dns.test' })],
    ['dns.zones[0]', dns('token', { zones: ['*.a.test'] })],
  ])('are refused with "%s", which changes nothing and quotes no password', async (text, settings) => {
    const { store, secret, create, enable } = await withDns();
    for (const name of ['wrong', 'mounted']) await secret(name, 'user:hunter2');
    await secret('bare', 'hunter2');
    await secret('shop_token', 'user:right', { [STACK_LABEL]: 'shop' });
    await create('web', mounting('mounted'));
    const before = store.view.cluster();
    const { message } = await enable({ ...settings, accessLog: true }).catch((error) => error);
    expect(message).toContain(text);
    expect(message).not.toContain('hunter2');
    expect(store.view.cluster()).toBe(before);
  });

  it('keep their secret from services, routes and removal until it is replaced', async () => {
    const { control, secret, create, enable } = await withDns();
    for (const use of [mounting('token'), routes('b.test,basic-auth=token')]) {
      await expect(create('web', use)).rejects.toThrow("protects the proxy's DNS zones");
      await expect(create('shop_web', use, 'ci')).rejects.toThrow(/DNS zones|limited to/);
    }
    await expect(control.removeSecret({ reference: 'token' })).rejects.toThrow('in use by the DNS provider');
    await secret('next', 'user:right');
    expect((await enable(dns('next'))).warnings.join()).toContain('swarmctl secret rm token');
    await control.removeSecret({ reference: 'token' });
  });

  it('allow wildcards in their zones only, and block no update after they are removed', async () => {
    const { create, update, enable, getProxy } = await withDns();
    await expect(create('web', routes('*.nota.test'))).rejects.toThrow('--dns-zone');
    await create('web', routes('*.a.test'));
    expect((await enable(OFF)).warnings.join()).toContain('No DNS zone contains *.a.test');
    expect((await getProxy()).settings.dns).toBeUndefined();
    await update('web', routes('*.a.test:8080'));
    await expect(update('web', routes('*.b.a.test'))).rejects.toMatchObject({ code: 'invalid-argument' });
  });
});

describe('ACME', () => {
  it.each([
    [{ email: 'admin@Example.com' }, true],
    [{ email: 'admin@shop.test' }, true],
    [{ email: 'admin@notexample.com' }, false],
    [{ email: 'admin@example.com', acmeDirectory: 'https://ca.test' }, false],
  ])("warns of an address that Let's Encrypt refuses, with %o: %s", async (settings, warns) => {
    const { warnings } = await cluster().enable(settings);
    expect(warnings.some((warning) => warning.includes('--email'))).toBe(warns);
  });

  it('lets only an admin retry an order, and records it', async () => {
    const { store, create, enable, retry } = cluster();
    await create('shop_web', routes('app.test:80'));
    await enable();
    await expect(retry('app.test', 'ci')).rejects.toMatchObject({ code: 'permission-denied' });
    expect(await retry('app.test')).toEqual({ wasOrdering: false });
    expect(store.view.get('certificate', 'app.test').acme.retryRequested).toBe(true);
    expect(JSON.stringify(store.view.list('audit'))).toMatch(/retryCertificate[^}]*app\.test[^}]*succeeded/);
  });

  it('refuses a retry that would order nothing', async () => {
    const { store, create, enable, retry } = cluster();
    await create('web', routes('app.test:80', 'own.test:80,tls=internal', 'plain.test:80,tls=off'));
    await expect(retry('app.test')).rejects.toThrow('The proxy is disabled');
    await enable();
    await expect(retry('other.test')).rejects.toMatchObject({ code: 'not-found' });
    await expect(retry('own.test')).rejects.toThrow('own.test has tls=internal');
    await expect(retry('plain.test')).rejects.toThrow('plain.test has tls=off');
    const acme = {
      directory: directoryOf(undefined),
      orderedAtMs: Array(280).fill(store.view.cluster().meta.updatedAtMs),
    };
    store.seed({ action: 'create', kind: 'certificate', object: { id: 'busy.test', error: '', acme } });
    await expect(retry('app.test')).rejects.toThrow('280 orders in three hours');
    expect(store.view.get('certificate', 'app.test')).toBeUndefined();
  });
});
