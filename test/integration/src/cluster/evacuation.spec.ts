// The cluster's side of "swarmctl cluster reboot". The lab's nodes share one kernel, so none really reboots.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { eventually } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';
import { VERSION } from '../packages.ts';

const MODULE = new URL('../../../../clients/swarmctl/dist/machines/evacuate.js', import.meta.url);
const { endEvacuation, evacuate, outagesOf } = await import(MODULE.href);

const fixture = clusterForFile('it-evacuate', { managers: 3, workers: 2 });
const PACE = { concurrency: 2, intervalMs: 40 } as const;
/** Only w1 has this image. */
const LOCAL_IMAGE = 'only-here:1';

const swarmctl = (line: string, ...rest: string[]) => fixture.cluster.mustSwarmctl([...line.split(' '), ...rest]);
const until = (what: string, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const nodeNamed = async (name: string) => (await fixture.nodes()).find((one) => one.description?.hostname === name);
const hostOf = async (service: string) => (await fixture.workerOf((await fixture.running(service, 1))[0])).name;
const containersOf = async (service: string) => (await fixture.runningTasks(service)).map(containerOf).toSorted();
const connect = async () => ({ control: fixture.control((await fixture.followers())[0]) });

beforeAll(async () => {
  const { engine } = fixture.cluster.node('w1').host;
  const { Id } = await engine.json('POST', '/containers/create', { Image: 'skep/web:1' });
  await engine.json('POST', `/commit?container=${Id}&repo=only-here&tag=1`, { Labels: { only: 'here' } });
  await swarmctl('proxy enable');
  await swarmctl('service create --name agent --mode global skep/web:1');
  await swarmctl('node update --availability pause w2');
  await Promise.all([
    swarmctl(`service create --name web -p 8080:80 --route host=web.test,port=80,tls=off ${LOCAL_IMAGE}`),
    swarmctl('service create --name db --mount type=volume,source=data,target=/data skep/web:1'),
    swarmctl('service create --name tied --constraint node.hostname==w1 skep/web:1'),
    swarmctl('service create --name single --replicas 2 --replicas-max-per-node 1 --detach skep/web:1'),
  ]);
  await swarmctl('node update --availability active w2');
  await fixture.running('single', 2);
});

// Each test starts with the tasks where the one before left them.
describe('a node that is prepared for a reboot', () => {
  it('reports its version and boot ID', async () => {
    const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    expect((await nodeNamed('w1')).description).toMatchObject({
      skepVersion: VERSION,
      bootId,
      rebootRequired: expect.any(Boolean),
    });
  });

  it('names the services that will be down', async () => {
    expect(await outagesOf(await connect(), (await nodeNamed('w1')).id)).toEqual([
      { service: 'db', reason: 'its volume "data" is on this node' },
      { service: 'tied', reason: expect.stringMatching(/^no other node can run it \(.*constraints not met/) },
    ]);
  });

  it('hands over its only stop-first replica and its image without losing a request, and keeps the rest', async () => {
    const [connection, { id }] = [await connect(), await nodeNamed('w1')];
    const staying = () => Promise.all(['db', 'agent', 'tied', 'single'].map(containersOf));
    const before = await staying();
    const probe = fixture.cluster.client.probe();
    const urls = fixture.cluster.workers.flatMap(({ host }) => [80, 8080].map((port) => `${host.address}:${port}`));
    const headers = { host: 'web.test' };
    for (const url of urls) {
      await until(url, async () => expect((await probe.get(`http://${url}/health`, { headers })).status).toBe(200));
    }
    const loads = await Promise.all(urls.map((url) => probe.startLoad(`http://${url}/health`, { ...PACE, headers })));
    const lines = [];
    try {
      await evacuate(connection, id, { timeoutMs: SETTLE_TIMEOUT_MS, report: (line) => lines.push(line) });
    } finally {
      const summaries = await Promise.all(loads.map((load) => load.stop({ atLeast: 20 })));
      for (const summary of summaries) expectNoLostRequest(summary);
    }
    const web = (await fixture.tasks('web')).map(({ nodeId, status }) => [nodeId === id, status.state]);
    expect(web.toSorted()).toEqual([
      [false, 'running'],
      [true, 'shutdown'],
    ]);
    expect(lines).toContainEqual(expect.stringMatching(/^web\.1: /));
    expect(await staying()).toEqual(before);
    expect(await swarmctl('node ls')).toMatch(/w1 +Ready +Active \(rebooting\)/);

    await endEvacuation(connection, id);
    expect((await nodeNamed('w1')).evacuation).toBeUndefined();
    await until('no task waits', async () => expect(await fixture.tasks('single')).toHaveLength(2));
  });

  it('keeps the old task, and loses its mark, if the replacement cannot start', async () => {
    const { id } = await nodeNamed('w1');
    await swarmctl('node update --availability pause w2');
    const script = '[ "$NODE" = w1 ] && exec /bin/web; exit 7';
    const check = '--health-interval 200ms --health-cmd';
    await swarmctl(
      `service create --name picky -e NODE={{.Node.Hostname}} ${check}`,
      'pidof httpd',
      'skep/web:1',
      'sh',
      '-c',
      script,
    );
    await swarmctl('node update --availability active w2');
    const before = await containersOf('picky');
    await expect(evacuate(await connect(), id, { timeoutMs: SETTLE_TIMEOUT_MS, report: () => 0 })).rejects.toThrow(
      /node w1 .*picky\.1 has not moved: its replacement on w2 has failed \(.*7/,
    );
    expect((await nodeNamed('w1')).evacuation).toBeUndefined();
    expect(await containersOf('picky')).toEqual(before);
    await swarmctl('service rm picky');
  });

  it('is evacuated across a change of leader', async () => {
    const [connection, { id }, leader] = [await connect(), await nodeNamed('w2'), await fixture.leader()];
    let killed: Promise<unknown> | undefined;
    const report = () => (killed ??= leader.kill());
    await evacuate(connection, id, { timeoutMs: SETTLE_TIMEOUT_MS, report });
    expect(killed).toBeDefined();
    await killed;
    await leader.start();
    expect(await hostOf('web')).toBe('w1');
  });

  it('loses its mark when it reports another boot ID, and follows its need for a reboot', async () => {
    const w2 = fixture.cluster.node('w2');
    expect((await nodeNamed('w2')).evacuation).toBeDefined();
    // The worker gets a boot ID and a /run of its own, in a mount namespace.
    const run = `${w2.host.directory}/private-run`;
    mkdirSync(`${run}/skep-lab`, { recursive: true });
    writeFileSync(`${run}/boot_id`, 'second-boot\n');
    const mounts = [
      `mount -n --bind ${run}/boot_id /proc/sys/kernel/random/boot_id`,
      `mount -n --rbind /run/skep-lab ${run}/skep-lab`,
      `mount -n --rbind ${run} /run`,
    ].join(' && ');
    await w2.stop();
    await w2.start({}, ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', `${mounts} && exec "$@"`, 'sh']);
    const reports = (description) =>
      until('w2 reports it', async () => expect((await nodeNamed('w2')).description).toMatchObject(description));
    await reports({ bootId: 'second-boot', rebootRequired: false });
    expect((await nodeNamed('w2')).evacuation).toBeUndefined();

    writeFileSync(`${run}/reboot-required`, '');
    await reports({ rebootRequired: true });
    await until('status names w2, and finds no problem', async () => {
      expect(await swarmctl('status')).toMatch(/required on (w1, )?w2; run "swarmctl cluster reboot --if-required"/);
    });
  });

  it('loses its mark when the time is up, and stays paused', async () => {
    await swarmctl('node update --availability pause w2');
    const request = { reference: 'w2', durationMs: 1_000 };
    const { node } = await (await connect()).control.evacuateNode(request, { deadlineMs: DEADLINE_MS });
    expect(node.evacuation).toBeDefined();
    await until('the mark ends', async () => expect((await nodeNamed('w2')).evacuation).toBeUndefined());
    expect((await nodeNamed('w2')).spec.availability).toBe('pause');
  });
});
