import { readdirSync, readFileSync, statSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import type { LocalVolume, VolumeOperationsMethods, WatchVolumeOperationResponse } from '@skep/contracts';
import { type ClusterNode, eventually, mustRunCommand } from '@skep/testing';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact, expectNoneLost } from '../losses.ts';

const fixture = clusterForFile('it-moves', { managers: 1, workers: 2 });
const VOLUMES = ['data', 'wal'];
const AFTER_4_MB = 'quota over 4 mbytes';
const RELAYED = 'The data went through the leader';

/** When it is stopped, it changes a file but neither its size nor its time, as a memory-mapped write can. */
const SERVICE = `trap 'printf %-20s $(hostname) > /data/last; touch -t 202001010000 /data/last; exit 0' TERM
sleep 100000 & wait`;

const FILL = `set -e; cd "$0"
mkdir shared; chown 7:8 shared; chmod 2750 shared
echo text > shared/file; chown 70000:70001 shared/file; chmod 4711 shared/file
ln shared/file hard; ln -s /nowhere soft; mkfifo pipe; echo odd > 'a name
with $(odd) parts'
truncate -s 64M sparse; echo end >> sparse; head -c 16M /dev/urandom > random
printf %-20s nobody > last; touch -t 202001010000 last
mkdir new; echo text > new/marked
tar -C new -c --format=posix --pax-option=SCHILY.xattr.user.colour:=blue,SCHILY.xattr.trusted.size:=9 marked |
  tar -x --xattrs --xattrs-include='*'
chown 999:999 .; chmod 700 .`;

const DESCRIBE = `cd "$0" && pack() { tar -c --sort=name --numeric-owner --acls --xattrs --xattrs-include='*' \
  --xattrs-exclude=security.selinux --pax-option=exthdr.name=header,delete=atime,delete=ctime .; }
pack | tar -tvv --full-time --numeric-owner --xattrs --xattrs-include='*' &&
  find . -type f -exec md5sum {} + | sort`;

const engineRoots = new Map<ClusterNode, string>();
const volumesPath = (node: ClusterNode) => `${engineRoots.get(node)}/volumes`;
const dataPath = (node: ClusterNode, volume: string) => `${volumesPath(node)}/${volume}/_data`;
const describeCopy = (node: ClusterNode, volume: string) =>
  mustRunCommand(['sh', '-c', DESCRIBE, dataPath(node, volume)]);

/** The node that runs the service, and the other one. */
async function places(): Promise<[ClusterNode, ClusterNode]> {
  const [task] = await fixture.running('db', 1);
  const here = await fixture.workerOf(task);
  return [here, fixture.cluster.node(here.name === 'w1' ? 'w2' : 'w1')];
}

async function expectMoved(from: ClusterNode, to: ClusterNode): Promise<void> {
  expect((await places())[0].name).toBe(to.name);
  const listed = await fixture.cluster.swarmctlJson<LocalVolume[]>(['volume', 'ls', '--local']);
  expect(listed.map(({ name, hostname }) => [name, hostname])).toEqual(VOLUMES.map((name) => [name, to.name]));
  for (const volume of VOLUMES) expectIntact(volume, await describeCopy(to, volume), await describeCopy(from, volume));
  await expectNoLeftovers();
}

async function expectNoLeftovers(): Promise<void> {
  const look = async () => {
    for (const node of fixture.cluster.workers) {
      expect(await node.host.engine.list(['com.skep.volume-operation'])).toEqual([]);
      expect(readdirSync(volumesPath(node)).filter((name) => name.includes('staging'))).toEqual([]);
    }
  };
  await eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'no helpers and no staging volumes' });
}

/** Starts a move, calls `disturb` once the condition holds, and returns the result of the command. */
async function moveDisturbed(
  to: ClusterNode,
  isDue: (update: WatchVolumeOperationResponse) => boolean,
  disturb: () => Promise<unknown>,
) {
  await fixture.cluster.mustSwarmctl(['volume', 'move', '--detach', 'data', to.name]);
  const waiting = fixture.cluster.swarmctl(['volume', 'wait', 'data']);
  const channel = new RpcChannel({ address: `unix://${fixture.cluster.node('m1').socketPath}` });
  try {
    const operations = channel.client<VolumeOperationsMethods>('VolumeOperations');
    const signal = AbortSignal.timeout(SETTLE_TIMEOUT_MS);
    for await (const update of operations.watchVolumeOperation({ name: 'data', operationId: '' }, { signal })) {
      expect(update.operation.state, update.operation.error).toBe('running');
      if (isDue(update)) break;
    }
  } finally {
    channel.close();
  }
  await disturb();
  return waiting;
}

const runOn = ({ host }: ClusterNode, script: string) => mustRunCommand([...host.enterCommand, 'sh', '-ec', script]);

/** Drops the packets that match, of those that the node gets from a copy's sender. Returns the way to undo that. */
async function dropFromSenders(node: ClusterNode, match: string) {
  const chain = `type filter hook input priority 0; tcp sport 7788 ${match} drop;`;
  await runOn(node, `echo 'table ip stall { chain input { ${chain} }; }' | nft -f -`);
  return async () => void (await runOn(node, 'nft delete table ip stall'));
}

beforeAll(async () => {
  for (const node of fixture.cluster.workers) {
    engineRoots.set(node, (await node.host.engine.json<{ DockerRootDir: string }>('GET', '/info')).DockerRootDir);
  }
  const mounts = VOLUMES.flatMap((name) => [
    '--mount',
    `type=volume,src=${name},dst=/${name},volume-label=kind=${name}`,
  ]);
  const create = ['service', 'create', '--quiet', '--name', 'db', '--no-healthcheck', '--restart-delay', '1s'];
  await fixture.cluster.mustSwarmctl([...create, ...mounts, 'skep/web:1', 'sh', '-c', SERVICE]);
  const [source] = await places();
  await mustRunCommand(['sh', '-c', FILL, dataPath(source, 'data')]);
  await mustRunCommand(['sh', '-c', 'echo log > "$0/log"', dataPath(source, 'wal')]);
});

it('moves the volumes of a service together, with every attribute and the last write', async () => {
  const [source, target] = await places();
  // As with ufw's defaults, and only the documented ports open.
  const answers = 'INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT';
  for (const node of [source, target]) {
    await runOn(node, `iptables -A ${answers}; iptables -A INPUT -i lo -j ACCEPT; iptables -P INPUT DROP`);
    onTestFinished(async () => void (await runOn(node, 'iptables -P INPUT ACCEPT')));
  }
  const { code, stdout, stderr } = await fixture.cluster.swarmctl(['volume', 'move', 'wal', target.name]);
  expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: 'data\nwal\n' });
  expect(stderr).toContain(`The old copy stays on node ${source.name}.`);
  expect(stderr).not.toContain(RELAYED);
  await expectMoved(source, target);
  expect(await describeCopy(target, 'data')).toMatch(/trusted\.size[^]*user\.colour[^]*drwxr-s--- +7\/8/);
  const last = readFileSync(`${dataPath(target, 'data')}/last`, 'utf8');
  expectNoneLost('the last write', last.includes('nobody') ? [last] : []);
  expect(statSync(`${dataPath(target, 'data')}/sparse`).blocks).toBeLessThan(1024);
  expect(await target.host.engine.json('GET', '/volumes/wal')).toMatchObject({ Labels: { kind: 'wal' } });
});

it('drains a node with its volumes, and keeps the stale copy that they replace', async () => {
  const { cluster } = fixture;
  const [source, target] = await places();
  const stale = await describeCopy(target, 'data');
  const drain = ['node', 'update', '--availability', 'drain', '--move-volumes'];
  const { code, stderr } = await cluster.swarmctl([...drain, source.name]);
  expect(code, stderr).toBe(0);
  await expectMoved(source, target);
  const aside = /as the volume "(data\.before-\w+)"/.exec(stderr)?.[1] ?? 'none';
  expectIntact('the stale copy', await describeCopy(target, aside), stale);

  const refused = await cluster.swarmctl([...drain, target.name]);
  expect(refused.code).toBe(1);
  expect(refused.stderr).toMatch(/No other node can take the volume "data"[^]*was not drained/);
  await cluster.mustSwarmctl(['node', 'update', '--availability', 'active', source.name]);
});

it('continues when the source node crashes during the first copy', async () => {
  const [source, target] = await places();
  const release = await dropFromSenders(target, AFTER_4_MB);
  const reboot = async () => {
    await source.host.crash();
    await release();
    await source.host.startEngine();
    await source.start();
  };
  const isStuck = ({ doneBytes, totalBytes }) => doneBytes > 0 && doneBytes < totalBytes;
  const { code, stderr } = await moveDisturbed(target, isStuck, reboot);
  expect(code, stderr).toBe(0);
  await expectMoved(source, target);
});

it('goes through the leader when the link between the nodes breaks for good', { tags: 'release' }, async () => {
  const [source, target] = await places();
  onTestFinished(await dropFromSenders(target, AFTER_4_MB));
  const { code, stderr } = await fixture.cluster.swarmctl(['volume', 'move', 'data', target.name]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(RELAYED) });
  await expectMoved(source, target);
});

it('goes through the leader if the mesh loses large packets', { tags: 'release' }, async () => {
  const [source, target] = await places();
  onTestFinished(await dropFromSenders(target, 'meta length > 1400'));
  const { code, stderr } = await fixture.cluster.swarmctl(['volume', 'move', 'data', target.name]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(RELAYED) });
  await expectMoved(source, target);
});

it('names the volumes that a plain drain and a removal leave behind', async () => {
  const [{ name }] = await places();
  const drained = await fixture.cluster.swarmctl(['node', 'update', '--availability', 'drain', name]);
  expect(drained.code).toBe(0);
  expect(drained.stderr).toMatch(/"data" stays on node w\d, so the tasks of db .*volume move data NODE/);
  const removed = await fixture.cluster.swarmctl(['node', 'rm', '--force', name]);
  expect(removed.code).toBe(0);
  expect(removed.stderr).toMatch(/"wal" is on the removed node w\d.*volume adopt wal NODE/);
});
