import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { aNode, aTask } from '@skep/objects/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readStack } from './stack-input.ts';
import { planMounts } from './stack-mounts.ts';

/**
 * Plans a new checkout. `disks` has the kinds of paths on n1 and n2. `after` is an earlier result, which runs on n2.
 * A service is its list of mounts, or a definition.
 */
async function plan(services, files = {}, options = {}) {
  const { after, disks = {}, apiVersion = '1.47', address = 'ssh://n1', volumes = [] } = options;
  const home = mkdtempSync(`${tmpdir()}/skep-mounts-`);
  onTestFinished(() => rmSync(home, { recursive: true }));
  const project = `${home}/shop`;
  const defined = Object.entries(services).map(([key, one]) => [
    key,
    { image: 'a', ...(Array.isArray(one) ? { volumes: one } : one) },
  ]);
  for (const [name, text] of Object.entries({
    ...files,
    'c.yml': JSON.stringify({ services: Object.fromEntries(defined), 'x-backup': options.backup }),
  })) {
    mkdirSync(dirname(`${project}/${name}`), { recursive: true });
    writeFileSync(`${project}/${name}`, text);
  }
  options.prepare?.(project);
  const nodes = ['n1', 'n2'].map((id) =>
    aNode({ id, description: { hostname: id, engine: { version: '1', apiVersion } } }),
  );
  const running = after?.specs ?? [];
  const status = { state: 'running', container: { containerId: 'c' } };
  const tasks = running.map(({ annotations, task }) => ({
    ...aTask({ serviceName: annotations.name, nodeId: 'n2', status }),
    spec: task,
  }));
  const page = (items) => async () => ({ ...items, nextPageToken: '' });
  const findingsOf = (path) =>
    nodes.flatMap(({ id }, at) => {
      const kind = disks[path]?.[at] ?? 'missing';
      return kind === 'silent'
        ? []
        : { nodeId: id, path, kind: kind === 'nfs' ? 'folder' : kind, isShared: kind === 'nfs' };
    });
  const connection = {
    address,
    control: {
      listNodes: page({ nodes }),
      listServices: page({ services: running.map((spec) => ({ spec })), statuses: [] }),
      listTasks: page({ tasks: options.neverRan ? [] : tasks }),
    },
    volumePins: {
      listLocalVolumes: page({ volumes }),
      inspectHostPaths: async ({ paths }) => ({ findings: paths.flatMap(findingsOf) }),
    },
  };
  let said = '';
  const sink = { write: (text) => (said += text) };
  const terminal = { out: sink, err: sink, environment: { HOME: home, PWD: project } };
  const given = await readStack('shop', { composeFile: [`${project}/c.yml`] }, terminal, 'plan');
  const { input, problems } = await planMounts(connection, given, { isPlan: true, ...options.flags }, terminal);
  const specs = input.defined.services.map(({ spec }) => spec);
  const mounts = specs.flatMap(({ task }) => task.container.mounts);
  const shown = mounts.map(({ source, volume, target }) =>
    [source.replace(/-[0-9a-f]{6}$/, '') || 'sent', volume?.subpath, target].filter(Boolean).join(' '),
  );
  const givenSpecs = given.defined.services.map(({ spec }) => spec);
  return { givenSpecs, specs, mounts, shown, said, refusal: problems.map(({ message }) => message).join('\n') };
}

describe("a project's paths", () => {
  const services = { db: ['./a.conf:/a:ro', './acme.json:/b', './conf:/c', '${PWD}/data:/d', '~/app:/e'] };
  const files = { 'a.conf': 'a', 'acme.json': '', 'conf/b': 'b', 'data/.gitkeep': '' };

  it('become the same in every checkout, also one that lacks the files or is on a node', async () => {
    const after = await plan(services, files);
    expect(after.shown).toEqual([
      'sent a.conf /a',
      'shop_acme.json acme.json /b',
      'shop_conf /c',
      'shop_data /d',
      'shop_home-app /e',
    ]);
    expect(after.mounts.map(({ project }) => project.filesId !== '')).toEqual([true, true, true, false, false]);
    expect((await plan(services, files)).specs).toEqual(after.specs);
    expect((await plan(services, {}, { after })).specs).toEqual(after.specs);
    expect((await plan(services, files, { after, address: 'unix:///m' })).specs).toEqual(after.specs);
  });

  it.each([
    [['./a.conf:/b', './conf:/c:ro', '/cache'], true],
    [['./a.conf:/b', './data:/d'], undefined],
    [{ volumes: ['./a.conf:/b'], deploy: { placement: { constraints: ['node.hostname==n1'] } } }, undefined],
  ])('leave a shared file unpinned only if its services can move together: %j', async (other, pinsOnWrite) => {
    const { mounts } = await plan({ a: ['./a.conf:/a'], other }, files);
    expect(mounts[0].project.pinsOnWrite).toBe(pinsOnWrite);
  });

  it.each([true, false])('leave data behind; in a repository: %s', async (isRepository) => {
    const prepare = (cwd) => isRepository && execFileSync('git', ['init', '-q'], { cwd });
    const { said } = await plan(
      { a: ['.:/app'] },
      { '.gitignore': '*.log', 'a.log': 'a', 'pg/PG_VERSION': '17' },
      { prepare },
    );
    expect(said).toMatch(/\(2 files, .*a\.log \(ignored by Git\); pg \(a database\)/);
  });

  it.each([
    ['~/.ssh:/a:ro', 'not among the files'],
    ['./link:/a', 'not among the files'],
    ['./sub/.git:/a:ro', 'not among the files'],
    ['./typo.conf:/a:ro', 'does not exist'],
    ['./big:/a:ro', '10,000 files and 200 MiB, and ./big has 256 MiB. Put it in the image'],
    ['./app:/a:ro', './app/lib/big has 256 MiB. A read-only mount also sends what Git ignores'],
    ['./app:/a', './app/lib/big has 256 MiB. Add it to .gitignore'],
  ])('are refused: %s', async (mount, reason) => {
    const prepare = (project) => {
      symlinkSync('../.ssh', `${project}/link`);
      for (const name of ['big', 'app/lib/big']) truncateSync(`${project}/${name}`, 2 ** 28);
    };
    const files = { '../.ssh/key': 'k', 'sub/.git/config': '', big: '', 'app/a': 'a', 'app/lib/big': '' };
    const { refusal } = await plan({ a: [mount] }, files, { prepare });
    expect(refusal).toContain(reason);
  });

  it('keep their volumes when folders above or below them come and go', async () => {
    const [outer, inner] = [{ a: ['./d:/d'] }, { b: ['./d/x:/x'] }];
    const both = { ...outer, ...inner };
    const apart = ['shop_d /d', 'shop_d-x /d/x', 'shop_d-x /x'];
    const after = await plan(both);
    expect(after.shown).toEqual(['shop_d /d', 'shop_d x /x']);
    expect((await plan(inner, {}, { after })).shown).toEqual(['shop_d x /x']);
    expect((await plan(both, {}, { after: await plan(inner) })).shown).toEqual(apart);
    expect((await plan(both, { 'd/code': 'c' })).shown).toEqual(apart);
    expect((await plan(both, {}, { apiVersion: '1.41' })).shown).toEqual(apart);
    expect((await plan(both, {}, { apiVersion: '1.41', after: await plan(outer) })).refusal).toContain('Engine 26');
  });

  it('stay with their reader when the writer is left out, until that only reads too', async () => {
    const reader = { b: ['./d:/d:ro'] };
    const after = await plan({ a: ['./d:/d'], ...reader });
    expect((await plan(reader, {}, { after })).shown).toEqual(['shop_d /d']);
    expect((await plan({ a: ['./d:/d:ro'], ...reader }, { 'd/a': 'a' }, { after })).shown).toEqual([
      'sent /d',
      'sent /d',
    ]);
  });

  it('are pinned for replicas, alone or with another service', async () => {
    const a = { volumes: ['./d:/d'], deploy: { replicas: 2 } };
    expect((await plan({ a })).said).toContain('is the pinned volume');
    const after = await plan({ a, b: a });
    expect(after.said).not.toContain('per-node volume');
    expect((await plan({ a, b: a }, {}, { after })).specs).toEqual(after.specs);
  });

  it('stay host paths where a service runs with them', async () => {
    const after = await plan({ a: ['./d:/d'] });
    const [{ source }] = after.givenSpecs[0].task.container.mounts;
    const running = { after: { specs: after.givenSpecs } };
    const next = { a: ['./d:/d'], b: ['./d/x:/x'] };
    expect((await plan(next, {}, running)).shown).toEqual([`${source} /d`, `${source}/x /x`]);
    expect((await plan(next, {}, { ...running, neverRan: true })).shown).toEqual(['shop_d /d', 'shop_d x /x']);
  });
});

describe('--send-files', () => {
  const files = { 'a.conf': 'a', 'site/index.html': 'i', 'data/in/a': 'a', '../certs/a': 'a' };
  const [address, flags] = ['unix:///m', { sendFiles: true }];
  const kindsOf = ({ mounts }) => mounts.map(({ type, source }) => (source === '' ? 'sent' : type));

  it('sends read-only paths from a node as from a laptop, and later deploys need no flag', async () => {
    const services = { a: ['./a.conf:/a:ro', './site:/s:ro'] };
    expect(kindsOf(await plan(services, files, { address }))).toEqual(['bind', 'bind']);
    const after = await plan(services, files, { address, flags });
    expect(after.shown).toEqual(['sent a.conf /a', 'sent /s']);
    expect((await plan(services, files)).specs).toEqual(after.specs);
    expect((await plan(services, files, { address, after })).specs).toEqual(after.specs);
  });

  it.each([address, 'ssh://n1'])('replaces host paths, but no data and no absolute path, on %s', async (address) => {
    const services = { a: ['./site:/s:ro', './data:/d', './data/in:/i:ro', '~/certs:/c:ro', '/srv/x:/x:ro'] };
    const after = { specs: (await plan(services, files)).givenSpecs };
    const planned = await plan(services, files, { address, flags, after });
    expect(kindsOf(planned)).toEqual(['sent', 'bind', 'bind', 'bind', 'bind']);
  });
});

describe.each(['unix:///m', 'ssh://n1'])('on %s, the configs that 0.5.0 made of mounts', (address) => {
  const LONG = 'a-very-long-name-of-a-configuration-file-of-the-proxy.conf';
  // The names that 0.5.0 gave to the files below. Those with a suffix are later versions.
  const CONFIGS = {
    '/a': 'shop_a.conf-1d1276d9.v2',
    '/s/css/a.css': 'shop_a.css-7e094c14',
    '/long': 'shop_a-very-long-name-of-a-configuration-file-of-fd1df2a0.v12',
    '/i/a': 'shop_a-261bc8a3',
  };
  const files = { 'a.conf': 'a', 'site/css/a.css': 'c', [LONG]: 'l', 'data/in/a': 'a' };
  const services = { a: ['./a.conf:/a:ro', './site:/s:ro', `./${LONG}:/long:ro`] };

  async function stored(names = CONFIGS) {
    const [spec] = (await plan({ a: [] })).specs;
    const configs = Object.entries(names).map(([target, name]) => ({ source: 'id', name, target, uid: 0, gid: 0 }));
    const container = { ...spec.task.container, files: { secrets: [], configs } };
    return { specs: [{ ...spec, task: { ...spec.task, container } }] };
  }

  it("become the project's files in a plain deploy, and stay so", async () => {
    const after = await plan(services, files, { address, after: await stored() });
    expect([after.refusal, after.shown]).toEqual(['', ['sent a.conf /a', 'sent /s', `sent ${LONG} /long`]]);
    expect(after.specs).toEqual((await plan(services, files)).specs);
    expect(after.said.match(/\S+ was sent as configs.*?\./g)).toEqual([
      './site was sent as configs, and now hides what the image has in /s.',
    ]);
    const next = await plan(services, files, { address, after });
    expect(next.specs).toEqual(after.specs);
    expect(next.said).not.toContain('configs');
  });

  it('are replaced in a renamed service, and the same path is sent to a new one', async () => {
    const renamed = { b: ['./site:/s:ro'], c: ['./site:/other:ro'] };
    expect((await plan(renamed, files, { address, after: await stored() })).shown).toEqual(['sent /s', 'sent /other']);
  });

  it('do not give way to a folder that the stack once used on a node', async () => {
    const labels = { 'com.skep.path': './site' };
    const volumes = [{ name: 'old', stack: 'shop', nodeId: 'n2', labels, driverOptions: { device: '/old/site' } }];
    const options = { address, volumes, disks: { '/old/site': ['missing', 'folder'] }, after: await stored() };
    expect((await plan({ a: ['./site:/s:ro'] }, files, options)).shown).toEqual(['sent /s']);
  });

  it('are not replaced with an empty folder by a checkout that lacks the files', async () => {
    const { refusal } = await plan({ a: ['./site:/s:ro'] }, {}, { address, after: await stored() });
    expect(refusal).toContain('cannot send ./site: it does not exist');
  });

  it('give way to the volume of a writable folder around them, with a warning', async () => {
    const writer = { b: ['./data:/d'] };
    const after = { specs: [...(await stored()).specs, ...(await plan(writer, files)).specs] };
    const { shown, said } = await plan({ a: ['./data/in:/i:ro'], ...writer }, files, { address, after });
    expect(shown).toEqual(['shop_data in /i', 'shop_data /d']);
    expect(said).toContain('./data/in was sent as configs, and now shows the volume of ./data.');
  });

  it("are told apart from the file's own configs", async () => {
    const after = await stored({ '/s/css/a.css': 'shop_a.css' });
    const { mounts, said } = await plan({ a: ['./site:/s:ro'] }, files, { address, after });
    expect(mounts[0].type).toBe(address === 'ssh://n1' ? 'volume' : 'bind');
    expect(said).not.toContain('configs');
  });
});

describe('a host path', () => {
  const on = (node) => ({
    volumes: ['/srv/db:/d'],
    deploy: { placement: { constraints: [`node.hostname==${node}`] } },
  });

  it.each([
    [['empty', 'folder'], /pinned to node n2/],
    [['missing', 'empty'], /pinned to node n2/],
    [['missing', 'missing'], /pinned as .*created empty/],
    [['folder', 'folder'], /has data on nodes n1, n2/],
    [['missing', 'silent'], /may be on node n2/],
    [['nfs', 'nfs'], /not pinned/],
    [['special', 'special'], /not pinned/],
  ])('that is %j on the nodes: %s', async (kinds, text) => {
    const { said, refusal } = await plan({ a: ['/srv/db:/d'] }, {}, { disks: { '/srv/db': kinds } });
    expect(said + refusal).toMatch(text);
  });

  it.each([
    [{ a: ['/srv/db:/d'], b: ['/srv/db/x:/x:ro'] }, 1],
    [{ a: on('n1'), b: on('n2') }, 2],
    [{ a: { volumes: ['/srv/db:/d'], deploy: { mode: 'global' } } }, 0],
    [{ a: { volumes: ['/srv/db:/d'], deploy: { replicas: 2 } } }, 0],
    [{ a: ['/var/run/docker.sock:/s', '/var/log/app:/l'] }, 0],
  ])('of %j has %i pins', async (services, count) => {
    const after = await plan(services);
    expect([after.refusal, new Set(after.mounts.flatMap(({ project }) => project?.pin?.volume ?? [])).size]).toEqual([
      '',
      count,
    ]);
    expect((await plan(services, {}, { after, disks: { '/srv/db': ['missing', 'folder'] } })).specs).toEqual(
      after.specs,
    );
  });

  it("shares another stack's pin, unless it is placed elsewhere", async () => {
    const volumes = [
      { name: 'blog_db', nodeId: 'n2', labels: { 'com.skep.path': '/srv/db' }, driverOptions: { device: '/srv/db' } },
    ];
    const pinOn = async (node) => (await plan({ a: on(node) }, {}, { volumes })).mounts[0].project.pin.volume;
    expect([await pinOn('n2'), await pinOn('n1')]).toEqual(['blog_db', expect.stringMatching(/^shop_/)]);
  });

  it.each(['/srv/typo:/t:ro', '/srv/typo:/d', { type: 'bind', source: '/srv/typo', target: '/t' }])(
    'is not created for %j',
    async (mount) => {
      const { refusal } = await plan({ a: [mount] }, {}, { after: await plan({ a: ['/srv/db:/d'] }) });
      expect(refusal).toContain('does not exist on nodes n1, n2');
    },
  );
});

describe('the top-level x-backup', () => {
  const backup = { schedule: '@daily' };
  const bind = (source, more) => ({
    type: 'bind',
    source,
    target: `/${source.replace(/\W/g, '')}`,
    bind: { create_host_path: true },
    ...more,
  });
  const disks = { '/srv/a': ['folder'], '/srv/nfs': ['nfs', 'nfs'], '/srv/file': ['file'] };
  const files = { 'a.conf': 'a', 'b.conf': 'b' };
  const policiesOf = ({ specs }) =>
    specs
      .flatMap(({ backups }) => backups?.items ?? [])
      .map(
        ({ volume, method, stack, excluded }) =>
          `${volume.replace(/-[0-9a-f]{6}$/, '')} ${excluded ? 'excluded' : method} ${stack?.schedule.cron}`,
      );

  it('covers what is pinned, once, and changes no mount', async () => {
    const services = {
      a: ['./data:/d', './a.conf:/a:ro', '/srv/a:/h', '/var/run/docker.sock:/s'],
      b: ['./data:/d', bind('./own', { 'x-backup': { method: 'live' } }), bind('./cache', { 'x-backup': false })],
      c: ['./b.conf:/b'],
    };
    const planned = await plan(services, files, { disks, backup });
    expect(policiesOf(planned)).toEqual([
      'shop_data pause @daily',
      '/srv/a pause @daily',
      'shop_own live @daily',
      'shop_cache excluded @daily',
      'shop_b.conf pause @daily',
    ]);
    expect(planned.said).not.toContain('left out');
    const plain = { ...services, b: [...services.b.slice(0, 2), bind('./cache')] };
    expect(planned.mounts).toEqual((await plan(plain, files, { disks })).mounts);
  });

  it.each([
    ['./data', { 'x-pin': false }],
    ['/srv/nfs', {}],
    ['/srv/file', {}],
  ])('warns once of %s %j, unless it is excluded', async (source, more) => {
    const planWith = (keys) =>
      plan({ a: [bind(source, { ...more, ...keys })], b: [bind(source, more)] }, {}, { disks, backup });
    const [warned, silenced] = [await planWith({}), await planWith({ 'x-backup': false })];
    expect(warned.said.match(/is left out of the stack's backups/g)).toHaveLength(1);
    expect([policiesOf(warned), warned.refusal, silenced.refusal]).toEqual([[], '', '']);
    expect(silenced.said).not.toContain('x-backup');
  });

  it('does not exclude a volume for a folder inside it', async () => {
    const planned = await plan({ a: ['./data:/d'], b: [bind('./data/tmp', { 'x-backup': false })] }, {}, { backup });
    expect(policiesOf(planned)).toEqual(['shop_data pause @daily']);
    expect(planned.said).toContain('./data/tmp is part of a larger volume');
  });
});
