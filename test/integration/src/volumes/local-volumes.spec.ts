import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually, releasedProgram, runCommand } from '@skep/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';

const fixture = clusterForFile('it-localvol', { managers: 1, workers: 2 });
const directory = mkdtempSync(`${tmpdir()}/skep-local-volumes-`);
afterAll(() => rmSync(directory, { recursive: true }));

const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const swarmctl = (...args) => fixture.cluster.swarmctl(args);
const must = (...args) => fixture.cluster.mustSwarmctl(args);
const remote = (...args) =>
  fixture.cluster.client.exec([releasedProgram('swarmctl'), ...args], { env: { SKEP_CONFIG: directory } });
const refused = (text) => ({ code: 1, stderr: expect.stringContaining(text) });
const inspect = async () => JSON.parse(await must('volume', 'inspect', 'shop_data'))[0];

/** Runs a command in the database's task, once it runs on the node. */
function inDatabase(node, script) {
  return until(`the database on ${node.name}`, async () => {
    const [task] = await fixture.running('shop_db', 1);
    expect((await fixture.workerOf(task)).name).toBe(node.name);
    return (await node.host.engine.exec(containerOf(task), ['sh', '-c', script])).output;
  });
}

describe('local volumes', () => {
  let home;
  let other;

  it('are deployed with warnings, and listed with node, size and users', async () => {
    writeFileSync(
      `${directory}/shop.yml`,
      `x-app: &app { image: "skep/web:1", stop_grace_period: 0s }
services:
  db: { <<: *app, volumes: ["data:/data"], deploy: { update_config: { monitor: 1s } } }
  web: { <<: *app, volumes: ["cache:/cache"], deploy: { replicas: 2, update_config: { monitor: 1s } } }
volumes: { data: {}, cache: {} }
`,
    );
    const stack = (verb) => swarmctl('stack', verb, '--no-resolve-image', '-c', `${directory}/shop.yml`, 'shop');
    const { engine } = fixture.cluster.node('w1').host;
    const compose = { Image: 'skep/web:1', HostConfig: { NetworkMode: 'none', Binds: ['shop_data:/data'] } };
    await engine.json('POST', '/containers/create?name=shop-db-1', compose);
    await engine.request('POST', '/containers/shop-db-1/start');
    expect(await stack('deploy')).toMatchObject(refused('beside the container "shop-db-1", which runs on node w1'));
    await engine.request('DELETE', '/containers/shop-db-1?force=1');
    expect((await stack('plan')).stdout).toContain('its tasks share shop_cache');
    const { code, stderr } = await stack('deploy');
    expect(code, stderr).toBe(0);
    expect(stderr.match(/warning: .*/g)).toEqual([
      expect.stringMatching(/service shop_web: volume "shop_cache" is pinned to one node.*x-pin: false/),
    ]);
    expect(await swarmctl('service', 'scale', 'shop_db=2')).toMatchObject(refused('com.skep.share-volumes=true'));
    const services = JSON.parse(await must('service', 'inspect', 'shop_db', 'shop_web'));
    expect(services.map(({ sharesVolumes }) => sharesVolumes)).toEqual([false, true]);
    home = await fixture.workerOf((await fixture.running('shop_db', 1))[0]);
    other = fixture.cluster.workers.find(({ name }) => name !== home.name);
    await inDatabase(home, 'head -c 4096 /dev/zero > /data/rows');
    const listed = await must('volume', 'ls');
    expect(listed).toMatch(new RegExp(`shop_data +data +${home.name} +pinned +4KiB +shop_db +- +never`));
    expect(listed).toMatch(/shop_cache +cache +w[12] +pinned +0B +shop_web/);
    expect(await must('volume', 'ls', '-q')).toBe('shop_cache\nshop_data\n');
    const socket = fixture.cluster.node('m1').dockerApiSocketPath;
    const curl = async (path, ...args) =>
      JSON.parse(
        (
          await runCommand(['curl', '-sS', '--unix-socket', socket, ...args, `http://d${path}`], {
            timeoutMs: DEADLINE_MS,
          })
        ).stdout,
      );
    const { Spec, Version } = await curl('/services/shop_web');
    const { Warnings } = await curl(
      `/services/shop_web/update?version=${Version.Index}`,
      '--json',
      JSON.stringify(Spec),
    );
    expect(Warnings).toEqual([expect.stringContaining('all replicas run there')]);
    await must('service', 'rm', 'shop_web');
  });

  it("warn once of an image's volume without a mount, whether or not the manager could see the image", async () => {
    const [task] = await fixture.running('shop_db', 1);
    const commit = new URLSearchParams({
      container: containerOf(task),
      repo: 'stateful',
      changes: 'VOLUME /state',
      pause: '0',
    });
    await home.host.engine.json('POST', `/commit?${commit.toString()}`, {});
    const flags = [
      '--no-resolve-image',
      '--stop-grace-period=0s',
      '--update-monitor=1s',
      `--constraint=node.hostname==${home.name}`,
    ];
    const created = await swarmctl('service', 'create', '--name=lossy', ...flags, 'stateful');
    // This update changes neither the image nor the mounts, so only the task's node warns.
    const updated = await swarmctl('service', 'update', '--force', 'lossy');
    for (const { stderr } of [created, updated])
      expect(stderr.match(/declares a volume at \/state/g), stderr).toHaveLength(1);
    await must('service', 'rm', 'lossy');
  });

  it('keep the data that is in use', async () => {
    expect(await swarmctl('volume', 'release', 'shop_data')).toMatchObject(refused('in use by task shop_db.1'));
    expect(await swarmctl('volume', 'rm', 'shop_data')).toMatchObject(refused('is a local volume'));
    expect(await swarmctl('volume', 'rm', '-f', '--node', home.name, 'shop_data')).toMatchObject(
      refused('pinned copy'),
    );
    expect(await swarmctl('volume', 'adopt', 'shop_data', other.name)).toMatchObject(refused('has no volume'));
  });

  it('obey roles and stacks', async () => {
    for (const [name, ...flags] of [
      ['viewer', '--role', 'viewer'],
      ['blog', '--role', 'operator', '--stack', 'blog'],
    ]) {
      await must('user', 'create', name, ...flags, '--output', `${directory}/${name}.tar`);
      await remote('context', 'import', name, `${directory}/${name}.tar`);
    }
    const as = (user, ...args) => remote('--context', user, 'volume', ...args);
    expect((await as('viewer', 'ls', '--local', '-q')).stdout).toBe('shop_cache\nshop_data\n');
    expect(await as('viewer', 'release', 'shop_data')).toMatchObject(refused('needs the operator role'));
    expect(await as('blog', 'ls', '--local', '-q')).toMatchObject({ code: 0, stdout: '' });
    expect(await as('blog', 'release', 'shop_data')).toMatchObject(refused('another stack'));
    expect(await as('blog', 'rm', '--node', home.name, 'shop_data')).toMatchObject(refused('another stack'));
  });

  it('hold their task while the node is gone, and are adopted when the machine joins again', async () => {
    const waysOut = new RegExp(`shop_data.*${home.name}.*swarmctl volume release shop_data`);
    for (const flag of ['--drain', '--lose']) expect((await swarmctl('plan', flag, home.name)).stdout).toMatch(waysOut);
    await fixture.cluster.mustSwarmctl(['leave'], home);
    await until('the task waits', async () => expect(await must('service', 'ps', 'shop_db')).toMatch(waysOut));
    expect((await swarmctl('why', 'shop_db')).stdout).toMatch(waysOut);
    expect((await swarmctl('service', 'scale', '--timeout=1s', 'shop_db=1')).stderr).toMatch(waysOut);
    expect(await inspect()).toMatchObject({ state: 'node-down', hostname: home.name });

    const token = (await must('join-token', '-q', 'worker')).trim();
    const manager = `${fixture.cluster.node('m1').host.address}:2377`;
    await fixture.cluster.mustSwarmctl(
      ['join', '--token', token, '--advertise-addr', home.host.address, manager],
      home,
    );
    await until('the adoption', async () =>
      expect(await must('volume', 'adopt', '--all', home.name)).toContain('shop_data'),
    );
    expectIntact('the volume', await inDatabase(home, 'ls /data'), 'rows\n');
    expect((await inspect()).copies).toMatchObject([{ hostname: home.name, stale: false }]);
  });

  it('start empty after a release, and leave a stale copy until it is removed', async () => {
    await must('node', 'update', '--availability', 'drain', home.name);
    await until('the release', async () =>
      expect(await must('volume', 'release', 'shop_data')).toContain('Nothing was deleted'),
    );
    expect(await inDatabase(other, 'ls /data')).toBe('');
    expect(await swarmctl('volume', 'adopt', 'shop_data', home.name)).toMatchObject(refused(`on node ${other.name}`));
    expect((await swarmctl('doctor', '--duration=500ms')).stdout).toContain(
      `Node ${home.name} has a stale copy of volume "shop_data" (4KiB`,
    );
    await must('volume', 'rm', '--node', home.name, 'shop_data');
    expect((await home.host.engine.request('GET', '/volumes/shop_data')).status).toBe(404);
    expect((await inspect()).copies.filter(({ confirmed }) => confirmed)).toMatchObject([{ hostname: other.name }]);
  });
});
