import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { chosenEngine, mustRunCommand, releasedProgram, useEngine } from '@skep/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clusterForFile, containerOf } from '../cluster-fixture.ts';

const ROOT = { uid: 200_000, gid: 300_000 };
const UNIT = readFileSync(new URL('../../../../deploy/systemd/skep-worker.service', import.meta.url), 'utf8');

const directory = mkdtempSync('/var/tmp/skep-userns-');
/** In memory already, as /run is: the engine would not see a file system that the worker mounts. */
const secrets = mkdtempSync('/dev/shm/skep-userns-');

/**
 * Puts a dockerd on the PATH that remaps users. Its ranges are mounted over /etc/subuid and /etc/subgid, for it alone.
 */
beforeAll(async () => {
  // Engine 29 does not use the containerd image store when users are remapped.
  if (chosenEngine() === 'containerd') await useEngine('current');
  const dockerd = (await mustRunCommand(['sh', '-c', 'command -v dockerd'])).trim();
  writeFileSync(`${directory}/subuid`, `nobody:${ROOT.uid}:65536\n`);
  writeFileSync(`${directory}/subgid`, `nobody:${ROOT.gid}:65536\nnogroup:${ROOT.gid}:65536\n`);
  const mounts = ['subuid', 'subgid'].map((name) => `mount --bind ${directory}/${name} /etc/${name}`).join(' && ');
  // containerd must see dockerd's mounts, so dockerd has to start it, also on a machine that runs one.
  const hide = 'mkdir -p /run/containerd && mount -t tmpfs none /run/containerd';
  const start = `${mounts} && ${hide} && exec ${dockerd} --userns-remap=nobody:nogroup "$@" --containerd=`;
  writeFileSync(`${directory}/dockerd`, `#!/bin/sh\nexec unshare --mount sh -c '${start}' dockerd "$@"\n`, {
    mode: 0o755,
  });
  process.env['PATH'] = `${directory}:${process.env['PATH']}`;
});

afterAll(() => {
  for (const path of [directory, secrets]) rmSync(path, { recursive: true, force: true });
});

const fixture = clusterForFile('it-userns', { managers: 1, workers: 1 });

/** A command that runs the worker with the capabilities and the umask of its systemd unit. */
function confinedAsInUnit(): string[] {
  const setting = (name: string): string => new RegExp(`^${name}=(.+)$`, 'm').exec(UNIT)?.[1] ?? 'missing';
  const capabilities = setting('CapabilityBoundingSet').toLowerCase().replaceAll('cap_', '+').replaceAll(' ', ',');
  const withUmask = ['sh', '-c', `umask ${setting('UMask')} && exec "$@"`, 'worker'];
  return ['setpriv', '--no-new-privs', `--bounding-set=-all,${capabilities}`, ...withUmask];
}

it('gives secrets, configs and resolv.conf to the users of a container whose engine remaps them', async () => {
  const { cluster } = fixture;
  const worker = cluster.node('w1');
  await worker.stop();
  rmSync(`${worker.host.directory}/secrets`, { recursive: true, force: true });
  symlinkSync(secrets, `${worker.host.directory}/secrets`);
  await worker.start({}, confinedAsInUnit());
  writeFileSync(`${directory}/content`, 'hunter2\n');
  for (const kind of ['secret', 'config']) await cluster.mustSwarmctl([kind, 'create', kind, `${directory}/content`]);
  const flags = `--quiet --name web --user 7:8 --env WEB_PORT=8080
    --secret source=secret,target=own,uid=7,gid=8,mode=0400
    --secret source=secret,target=roots,mode=0400 --config source=config,gid=8,mode=0440`;
  await cluster.mustSwarmctl(['service', 'create', ...flags.split(/\s+/), 'skep/web:1']);
  const [task] = await fixture.running('web', 1);
  if (task === undefined) throw new Error('no task');
  const script = `awk '{ print $2 }' /proc/self/uid_map; stat -c '%u:%g %a' /run/secrets/own /run/secrets/roots /config
    cat /run/secrets/own /config; timeout 5 wget -q -O - http://web:8080/health
    nslookup -type=a web 127.0.0.11 | grep -c ^Name`;
  const { output } = await worker.host.engine.exec(containerOf(task), ['sh', '-c', script]);
  expect(output.trim().split('\n')).toEqual([
    `${ROOT.uid}`,
    '7:8 400',
    '0:0 400',
    '0:8 440',
    'hunter2',
    'hunter2',
    'ok',
    '1',
  ]);
});

it("gives them a project's files and folders too", async () => {
  const { cluster } = fixture;
  const laptop = (line) =>
    mustRunCommand([...cluster.client.enterCommand, releasedProgram('swarmctl'), ...line.split(' ')], {
      env: { SKEP_CONFIG: directory },
    });
  await cluster.mustSwarmctl(['user', 'create', 'me', '--role', 'admin', '--output', `${directory}/me.tar`]);
  await laptop(`context import me ${directory}/me.tar`);
  for (const name of ['key', 'state']) writeFileSync(`${directory}/${name}`, name, { mode: 0o600 });
  const volumes = ['./key:/key:ro', './state:/state', './data:/data'];
  const app = { image: 'skep/web:1', user: '7:8', environment: ['WEB_PORT=8080'], volumes };
  writeFileSync(`${directory}/compose.yaml`, JSON.stringify({ services: { app } }));
  await laptop(`--context me stack deploy --no-resolve-image -c ${directory}/compose.yaml shop`);
  const [task] = await fixture.running('shop_app', 1);
  const script = 'cat /key >>/state; cp /state /data/copy; cat /data/copy; stat -c " %u:%g" /data';
  expect((await cluster.node('w1').host.engine.exec(containerOf(task), ['sh', '-c', script])).output).toBe(
    'statekey 7:8\n',
  );
});
