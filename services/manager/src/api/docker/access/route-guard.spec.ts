import { once } from 'node:events';
import { connect, performServerHandshake } from 'node:http2';
import { Duplex } from 'node:stream';
import { framed } from '@skep/adapter-docker/grpc-frames';
import { STACK_LABEL } from '@skep/objects';
import { aNetwork, anId, aService } from '@skep/objects/testing';
import protobuf from 'protobufjs';
import { Header } from 'tar';
import { describe, expect, it } from 'vitest';
import { fakeEdge } from '../../../../testing/fake-edge.ts';
import { IMAGE } from '../../../../testing/fake-pool.ts';
import { CONTROL_PRUNE, CONTROL_SOLVE, GATEWAY_SOLVE } from '../images/buildkit.ts';
import { callOnce } from '../images/grpc-relay.ts';
import { ROUTE_RULES } from './route-rules.ts';

const ofStack = (stack: string) => ({ Labels: { [STACK_LABEL]: stack } });

/** The stack "blog" has a container, a volume, and a service that uses the image name "blog:1". */
async function withBlog() {
  const edge = fakeEdge();
  const spec = { annotations: { labels: ofStack('blog').Labels }, task: { container: { image: 'blog:1' } } };
  edge.store.seed({ action: 'create', kind: 'service', object: aService({ spec }) });
  await edge.create('blog', ofStack('blog'));
  await edge.createVolume('blog_data', ofStack('blog'));
  return edge;
}

function archiveNaming(name: string) {
  const manifest = Buffer.from(JSON.stringify([{ RepoTags: [name] }]));
  const archive = Buffer.alloc(4 * 512);
  new Header({ path: 'manifest.json', type: 'File', size: manifest.length, mtime: new Date(0) }).encode(archive);
  manifest.copy(archive, 512);
  return archive;
}

describe('the audit log has one denial, and nothing else, for', () => {
  const own = { Image: IMAGE, ...ofStack('shop') };
  const publishing = (HostPort: string) => ({ ...own, HostConfig: { PortBindings: { '80/tcp': [{ HostPort }] } } });
  const alias = { Container: 'shop', EndpointConfig: { Aliases: ['blog_db'] } };
  const mount = { Type: 'volume', Source: 'shop_new', Target: '/d', VolumeOptions: ofStack('blog') };

  it.each([
    ['a role', 'viewer', 'POST /containers/blog/stop', undefined, 'container.stop'],
    ["the role of a route's RPC", 'operator', 'DELETE /nodes/two', undefined, 'node.remove'],
    ['an RPC', 'shop', 'POST /networks/create', { Name: 'blog_net', ...ofStack('blog') }, 'createNetwork'],
    ['an operation on every stack', 'shop', 'GET /system/df', undefined, 'system.df'],
    ['a parameter', 'viewer', 'GET /containers/blog/logs?details=1', undefined, 'container.logs'],
    ['a field of the body', 'shop', 'POST /containers/create', { ...own, Privileged: true }, 'container.create'],
    [
      'a mount',
      'shop',
      'POST /containers/create',
      { ...own, HostConfig: { Binds: ['blog_data:/d'] } },
      'container.create',
    ],
    [
      'a neighbour',
      'shop',
      'POST /containers/create',
      { ...own, Env: ['affinity:container==blog'] },
      'container.create',
    ],
    ["a port of Skep's", 'operator', 'POST /containers/create', publishing('2378'), 'container.create'],
    [
      "a range with a port of Skep's",
      'operator',
      'POST /containers/create',
      publishing('3990-4010'),
      'container.create',
    ],
    ["another stack's name", 'shop', 'POST /containers/create?name=blog_db', own, 'container.create'],
    ['a new name', 'shop', 'POST /containers/shop/rename?name=blog_db', undefined, 'container.rename'],
    ['an alias', 'shop', 'POST /networks/bridge/connect', alias, 'network.connect'],
    [
      "a volume's label",
      'shop',
      'POST /containers/create',
      { ...own, HostConfig: { Mounts: [mount] } },
      'container.create',
    ],
    ['the bound of a list', 'shop', 'GET /containers/json?filters={"since":["blog"]}', undefined, 'container.list'],
    [
      'a container in the body',
      'shop',
      'POST /networks/bridge/disconnect',
      { Container: 'blog' },
      'network.disconnect',
    ],
    ['a container in the query', 'shop', 'POST /commit?container=blog', undefined, 'container.commit'],
    ['a volume', 'shop', 'GET /volumes/blog_data', undefined, 'volume.inspect'],
    ['a tag', 'shop', `POST /images/${IMAGE}/tag?repo=blog&tag=1`, undefined, 'image.tag'],
    ['an import', 'shop', 'POST /images/create?fromSrc=-&repo=blog&tag=1', undefined, 'image.pull'],
    ['the name of a build', 'shop', 'POST /build?t=blog:1', undefined, 'image.build'],
    ['a name in an archive', 'shop', 'POST /images/load', archiveNaming('blog:1'), 'image.load'],
  ] as const)('%s', async (_cause, user, route, body, action) => {
    const { send, takeAudit } = await withBlog();
    expect((await send(user, route, body)).status).toBe(403);
    expect(takeAudit()).toEqual([`${user} ${action} denied`]);
  });

  it("each route that names another stack's container", async () => {
    const { send, takeAudit } = await withBlog();
    for (const [route, { action }] of Object.entries(ROUTE_RULES).filter(([key]) => key.includes('/containers/{id}'))) {
      const { status } = await send('shop', `${route.replaceAll('{id}', 'blog')}?name=new`);
      expect([status, takeAudit()], route).toEqual([403, [`shop ${action} denied`]]);
    }
  });
});

it("refuses another stack's network as such, and not as a network of an engine", async () => {
  const { send, store } = fakeEdge();
  const spec = { annotations: { name: 'blog_net', labels: ofStack('blog').Labels }, attachable: true };
  const addressBlocks = [{ nodeId: anId('one'), cidr: '10.1.0.0/24' }];
  store.seed({ action: 'create', kind: 'network', object: aNetwork({ id: anId('blog'), spec, addressBlocks }) });
  const body = { Image: IMAGE, HostConfig: { NetworkMode: 'blog_net' }, ...ofStack('shop') };
  expect((await send('shop', 'POST /containers/create', body)).body).toContain('belongs to another stack');
});

describe('a stream with status 200', () => {
  const ROUTES = [
    ['POST /build', 'image.build'],
    ['POST /images/create?fromImage=app&tag=1', 'image.pull'],
    ['POST /images/load', 'image.load'],
    [`POST /images/${IMAGE}/push`, 'image.push'],
  ] as const;
  const ENDINGS = [
    ['succeeded', 'ends well', (response) => response.end('{"status":"done"}\n')],
    ['failed', 'ends with an error', (response) => response.end('{"errorDetail":{"message":"no"},"error":"no"}\n')],
    ['failed', 'ends with a very long error', (response) => response.end(`{"error":"${'x'.repeat(3 << 20)}`)],
    ['failed', 'breaks off', (response) => response.write('{}\n', () => setImmediate(() => response.destroy()))],
  ] as const;

  it.each(ENDINGS)('is recorded as %s if it %s', async (outcome, _ending, end) => {
    const { send, takeAudit, one } = fakeEdge();
    for (const [route, action] of ROUTES) {
      one.intercept(/^POST/, (_work, response) => void end(response));
      const { status } = await send('admin', route, 'x');
      expect([status, takeAudit()]).toEqual([200, [`admin ${action} ${outcome}`]]);
    }
  });

  it.each([ENDINGS[0], ENDINGS[3]])('of a download is recorded as %s if it %s', async (outcome, _ending, end) => {
    const { send, takeAudit, one } = await withBlog();
    one.intercept(/export$/, (_work, response) => void end(response));
    expect((await send('admin', 'GET /containers/blog/export')).status).toBe(200);
    expect(takeAudit()).toEqual([`admin container.export ${outcome}`]);
  });
});

describe('a call to BuildKit', () => {
  const { root } = protobuf.parse(
    'syntax = "proto3"; message Solve { string ref = 1; map<string, string> attrs = 4; }',
  );
  const solve = (name: string) => Buffer.from(root.lookupType('Solve').encode({ attrs: { name } }).finish());
  const answer = (stream, status) => stream.resume().respond({ 'grpc-status': status }, { endStream: true });

  async function connected(user, onCall) {
    const edge = await withBlog();
    edge.one.server.on('upgrade', (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n');
      performServerHandshake(socket)
        .on('error', () => undefined)
        .on('stream', onCall);
    });
    const upgrade = edge.begin(user, 'POST /grpc', undefined, { connection: 'Upgrade', upgrade: 'h2c' });
    const [, socket, head] = await once(upgrade, 'upgrade');
    socket.unshift(head);
    return { ...edge, socket };
  }

  it.each([
    ['shop', CONTROL_SOLVE, 'shop:1', '0', 'image.build succeeded'],
    ['shop', CONTROL_SOLVE, 'shop:1', '2', 'image.build failed'],
    ['shop', CONTROL_SOLVE, 'blog:1', '0', 'image.build denied'],
    ['shop', CONTROL_SOLVE, 'shop:1,'.repeat(1_001), '0', 'image.build failed'],
    ['shop', CONTROL_PRUNE, '', '0', 'build.connect denied'],
    ['operator', '/moby.buildkit.v1.frontend.LLBBridge/ExecProcess', '', '0', 'build.connect denied'],
  ] as const)('is recorded once (%#)', async (user, path, name, status, record) => {
    const { socket, takeAudit, clock } = await connected(user, (stream) => answer(stream, status));
    const headers = { ':method': 'POST', ':path': path };
    await callOnce(socket, headers, solve(name), new AbortController().signal).catch(() => undefined);
    await clock.settle();
    expect(takeAudit()).toEqual([`${user} ${record}`]);
  });

  it.each([
    ["only asks for the builder's features", [], []],
    ['builds through the gateway', ['own'], ['shop image.build succeeded']],
    ["continues another connection's build", ['other'], ['shop build.solve succeeded']],
  ])('without a definition or an exporter is recorded unless it does nothing: it %s', async (_, refs, records) => {
    const started = Promise.withResolvers();
    const { socket, takeAudit, clock } = await connected('shop', (stream, headers) =>
      headers[':path'] === CONTROL_SOLVE ? started.resolve(stream) : answer(stream, '0'),
    );
    const session = connect('http://localhost', {
      createConnection: () => Duplex.from({ readable: socket, writable: socket }),
    });
    const call = (headers, message) =>
      once(
        session
          .request({ ':method': 'POST', ...headers })
          .end(framed(message))
          .resume(),
        'close',
      );
    const build = call({ ':path': CONTROL_SOLVE }, root.lookupType('Solve').encode({ ref: 'own' }).finish());
    const solving = await started.promise;
    for (const ref of refs) await call({ ':path': GATEWAY_SOLVE, 'buildkit-controlapi-buildid': ref }, Buffer.alloc(0));
    answer(solving, '0');
    await build;
    await clock.settle();
    session.on('error', () => undefined).destroy();
    expect(takeAudit()).toEqual(records);
  });
});

describe('the response filter', () => {
  it('leaves other stacks out of lists, before the limit is applied', async () => {
    const { send, create, createVolume } = fakeEdge();
    for (const stack of ['shop', 'blog']) {
      await create(stack, ofStack(stack));
      await createVolume(`${stack}_data`, ofStack(stack));
    }
    for (const route of ['GET /containers/json?all=1', 'GET /containers/json?limit=1', 'GET /volumes']) {
      const { body } = await send('shop', route);
      expect([body.includes('shop'), body.includes('blog')], route).toEqual([true, false]);
    }
  });

  it('does not name the container of another stack that holds a port', async () => {
    const { send, create } = fakeEdge();
    const HostConfig = { PortBindings: { '80/tcp': [{ HostPort: '80' }] } };
    for (const stack of ['blog', 'shop']) await create(`${stack}_web`, { HostConfig, ...ofStack(stack) });
    await send('admin', 'POST /containers/blog_web/start');
    expect((await send('operator', 'POST /containers/shop_web/start')).body).toContain('blog_web');
    expect((await send('shop', 'POST /containers/shop_web/start')).body).toContain('container <of another stack>');
  });

  it('shows a viewer the programs in a container without their arguments', async () => {
    const { send, create, one, two } = fakeEdge();
    await create('db', {});
    const listWith = (command) => ({
      Titles: ['PID', 'CMD'],
      Processes: [
        ['1', 'db'],
        ['7', command],
      ],
    });
    const all = listWith('mysqldump -phunter2 shop');
    const top = async (user) => {
      for (const engine of [one, two])
        engine.intercept(/top$/, (_work, response) => void response.end(JSON.stringify(all)));
      return JSON.parse((await send(user, 'GET /containers/db/top')).body);
    };
    expect([await top('viewer'), await top('operator')]).toEqual([listWith('mysqldump <redacted>'), all]);
  });

  it('hides values from a viewer only', async () => {
    const { send, create, createVolume } = fakeEdge();
    await create('web', { Env: ['TOKEN=hunter2'] });
    await createVolume('data', { DriverOpts: { o: 'password=hunter2' } });
    for (const route of ['GET /containers/web/json', 'GET /volumes', 'GET /volumes/data']) {
      expect((await send('operator', route)).body).toContain('hunter2');
      expect((await send('viewer', route)).body.match(/hunter2|<redacted>/g)).toEqual(['<redacted>']);
    }
  });
});
