import { writeFile } from 'node:fs/promises';
import type { Volume } from '@skep/contracts';
import { eventually } from '@skep/testing';
import { DirectoryPlugin, DirectoryStorage } from '@skep/testing/csi';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';

const fixture = clusterForFile('it-volumes', { managers: 1, workers: 2 });
const plugins: DirectoryPlugin[] = [];
const PASSWORD = 'open sesame';

beforeAll(async () => {
  const { cluster } = fixture;
  const storage = new DirectoryStorage(`${cluster.client.directory}/storage`);
  for (const { name, csiDirectory } of cluster.workers) {
    const socketPath = `${csiDirectory}/directory.sock`;
    plugins.push(
      await DirectoryPlugin.start({ socketPath, storage, nodeId: name, publishBy: 'mount', password: PASSWORD }),
    );
  }
});
afterAll(async () => {
  await Promise.all(plugins.map((plugin) => plugin.stop()));
});

function swarmctl(...args: readonly string[]): Promise<string> {
  return fixture.cluster.mustSwarmctl(args);
}

async function volume(name: string): Promise<Volume | undefined> {
  const [found] = JSON.parse(await swarmctl('volume', 'inspect', name)) as readonly Volume[];
  return found;
}

async function volumeNames(): Promise<readonly string[]> {
  const volumes = JSON.parse(await swarmctl('volume', 'ls', '--format', 'json')) as readonly Volume[];
  return volumes.map(({ spec }) => spec.annotations.name);
}

/** What a command says in the container of the one task of the service, and the host it runs on. */
async function inTask(service: string, command: string): Promise<{ readonly host: string; readonly said: string }> {
  const [task] = await fixture.running(service, 1);
  if (task === undefined) throw new Error('no task');
  const { name, host } = await fixture.workerOf(task);
  const { State } = await host.engine.inspect(containerOf(task));
  const { stdout } = await host.exec([
    'nsenter',
    `--target=${State.Pid}`,
    '--mount',
    '--root',
    '--',
    'sh',
    '-c',
    command,
  ]);
  return { host: name, said: stdout.trim() };
}

it('brings a volume with its data wherever its task goes', async () => {
  const passwordFile = `${fixture.cluster.client.directory}/password`;
  await writeFile(passwordFile, PASSWORD);
  await swarmctl('secret', 'create', 'storage', passwordFile);
  await swarmctl('volume', 'create', '--driver', DirectoryPlugin.pluginName, '--secret', 'password=storage', 'data');
  await swarmctl(
    ...['service', 'create', '--name', 'db', '--mount', 'type=cluster,source=data,target=/data', 'skep/web:1'],
  );
  const before = await inTask('db', 'echo kept > /data/word && cat /data/word');
  expect(before.said).toBe('kept');

  await swarmctl('node', 'update', '--availability', 'drain', before.host);
  const { said } = await eventually(
    async () => {
      const after = await inTask('db', 'cat /data/word; echo .');
      expect(after.host).not.toBe(before.host);
      expect(after.said).toMatch(/\.$/);
      return after;
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: 'an answer of the task on the other node' },
  );
  expectIntact('the volume', said, 'kept\n.');
  await swarmctl('node', 'update', '--availability', 'active', before.host);
  expect((await volume('data'))?.attachments.map(({ state }) => state)).toEqual(['attached']);
});

it('gives a task the device of a block volume, to read and to write', async () => {
  const flags = ['--driver', DirectoryPlugin.pluginName, '--secret', 'password=storage', '--type', 'block'];
  await swarmctl('volume', 'create', ...flags, 'disk');
  // What may be done to a device, its container's control group says: only the program itself can tell.
  const program =
    'echo kept > /dev/disk && sync && [ -b /dev/disk ] && [ "$(head -n 1 /dev/disk)" = kept ] && sleep 600';
  await swarmctl(
    ...['service', 'create', '--name', 'raw', '--mount', 'type=cluster,source=disk,target=/dev/disk'],
    ...['--entrypoint', `sh -c '${program}'`, '--stop-grace-period', '0s', 'skep/web:1'],
  );
  expect(await fixture.running('raw', 1)).toHaveLength(1);
  await swarmctl('service', 'rm', 'raw');
  await eventually(() => swarmctl('volume', 'rm', 'disk'), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'nobody uses it' });
  await eventually(async () => expect(await volumeNames()).toEqual(['data']), {
    timeoutMs: SETTLE_TIMEOUT_MS,
    what: 'the volume is gone',
  });
});

it('keeps a volume that is in use', async () => {
  const { code, stderr } = await fixture.cluster.swarmctl(['volume', 'rm', 'data']);
  expect([code, stderr]).toEqual([1, expect.stringContaining('Volume "data" is in use by service db.')]);
});

it('replaces the task of a drained volume by one that waits, and says for what', async () => {
  await swarmctl('volume', 'update', '--availability', 'drain', 'data');
  await eventually(
    async () => {
      const waiting = (await fixture.tasks('db')).find(({ status }) => status.state === 'pending');
      expect(waiting?.status.explanation?.reasons[0]?.text).toBe('volume "data" is drained (2)');
      expect((await volume('data'))?.attachments).toEqual([]);
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a task that waits, and a volume on no node' },
  );
  await swarmctl('volume', 'update', '--availability', 'active', 'data');
  expect((await inTask('db', 'cat /data/word')).said).toBe('kept');
});

it('deletes a volume with its data once its service is gone', async () => {
  await swarmctl('service', 'rm', 'db');
  await eventually(() => swarmctl('volume', 'rm', 'data'), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'nobody uses it' });
  await eventually(async () => expect(await swarmctl('volume', 'ls', '--quiet')).toBe(''), {
    timeoutMs: SETTLE_TIMEOUT_MS,
    what: 'the volume is gone',
  });
  expect(plugins.flatMap(({ calls }) => calls)).toContain('DeleteVolume');
});
