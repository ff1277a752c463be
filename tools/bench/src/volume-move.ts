import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { RpcChannel } from '@skep/adapter-grpc';
import type { VolumeOperationsMethods } from '@skep/contracts';
import { buildTestImage, type ClusterNode, eventually, mustRunCommand } from '@skep/testing';
import { BenchCluster } from './bench-cluster.ts';
import { measureUsage } from './process-usage.ts';

const FILES_PER_MEGABYTE = 10;
const FILES_PER_DIRECTORY = 200;
const COPY_TIMEOUT_MS = 30 * 60_000;
const RSYNC_PORT = 8730;

/** Appends the machine's uptime to a file ten times a second. The longest gap is the downtime. */
const WRITER = `trap 'exit 0' TERM
while :; do read now _ < /proc/uptime; echo $now >> /data/ticks; usleep 100000; done`;

/** `swarmctl volume move` beside plain rsync between the same two hosts. */
export async function benchVolumeMove(words: readonly string[]): Promise<void> {
  const options = { megabytes: { type: 'string', default: '2000' }, files: { type: 'string' } } as const;
  const { values } = parseArgs({ args: [...words], options });
  const megabytes = parseCount('megabytes', values.megabytes, 100_000);
  const fileCount = parseCount('files', values.files ?? String(megabytes * FILES_PER_MEGABYTE), 1_000_000);
  console.log(`\nVolume move: ${megabytes} MB of random bytes in ${fileCount} files`);
  const image = await buildTestImage();
  const cluster = await BenchCluster.create({ name: 'bench-move', managerCount: 1, workerCount: 2, images: [image] });
  try {
    const mount = ['--no-healthcheck', '--mount', 'type=volume,src=data,dst=/data'];
    const [task] = await cluster.createService('writer', 1, [...mount, image.reference, 'sh', '-c', WRITER]);
    const target = cluster.lab.workers.find((node) => node !== task?.node);
    if (task === undefined || target === undefined) throw new Error('the service has no task');
    await fill(await dataPathOf(task.node), fileCount, Math.ceil((megabytes * 1e6) / fileCount));
    const plain = await timePlainRsync(task.node, target);
    const pids = [...cluster.lab.managers, task.node, target].map(({ process }) => process.pid);
    const { result: phases, tookMs, usages } = await measureUsage(pids, () => timeMove(cluster, target));
    const seconds = (ms: number): string => `${(ms / 1000).toFixed(1).padStart(6)} s`;
    console.log(`  plain rsync            ${seconds(plain.copiedMs)}`);
    console.log(`  plain rsync and sync   ${seconds(plain.flushedMs)}`);
    console.log(`  volume move            ${seconds(tookMs)}   ratio ${(tookMs / plain.flushedMs).toFixed(2)}`);
    for (const [phase, ms] of phases) console.log(`    ${phase.padEnd(20)} ${seconds(ms)}`);
    console.log(`  downtime               ${seconds(longestGapMs(`${await dataPathOf(target)}/ticks`))}`);
    for (const [index, role] of ['leader', 'source worker', 'target worker'].entries()) {
      const { cpuMs = 0, extraBytes = 0 } = usages[index] ?? {};
      console.log(`  ${role.padEnd(22)} ${seconds(cpuMs)} of CPU, ${(extraBytes / 1e6).toFixed(0)} MB more memory`);
    }
    console.log(`  load average ${loadavg()[0]?.toFixed(1)}`);
  } finally {
    await cluster.destroy();
  }
}

function parseCount(flag: string, text: string, countMax: number): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= 1 && count <= countMax) return count;
  throw new Error(`Invalid value "${text}" for --${flag}. Use a number from 1 to ${countMax}.`);
}

/** Moves the volume, and returns the time that each phase took. */
async function timeMove({ lab }: BenchCluster, target: ClusterNode): Promise<ReadonlyMap<string, number>> {
  const phases = new Map<string, number>();
  let [phase, sinceMs] = ['waiting', performance.now()];
  await lab.mustSwarmctl(['volume', 'move', '--detach', 'data', target.name]);
  const channel = new RpcChannel({ address: `unix://${lab.node('m1').socketPath}` });
  try {
    const updates = channel
      .client<VolumeOperationsMethods>('VolumeOperations')
      .watchVolumeOperation({ name: 'data', operationId: '' }, { signal: AbortSignal.timeout(COPY_TIMEOUT_MS) });
    for await (const { operation } of updates) {
      const nowMs = performance.now();
      phases.set(phase, (phases.get(phase) ?? 0) + nowMs - sinceMs);
      [phase, sinceMs] = [operation.phase, nowMs];
      if (operation.state === 'succeeded') return phases;
      if (operation.state !== 'running') throw new Error(`the move has failed: ${operation.error}`);
    }
    throw new Error('the move has not ended');
  } finally {
    channel.close();
  }
}

async function dataPathOf({ host }: ClusterNode): Promise<string> {
  return (await host.engine.json<{ Mountpoint: string }>('GET', '/volumes/data')).Mountpoint;
}

async function fill(path: string, fileCount: number, fileBytes: number): Promise<void> {
  for (let index = 0; index < fileCount; index += 1) {
    const directory = `${path}/${Math.floor(index / FILES_PER_DIRECTORY)}`;
    mkdirSync(directory, { recursive: true });
    writeFileSync(`${directory}/${index}`, randomBytes(fileBytes));
  }
  await mustRunCommand(['sync', '-f', path], { timeoutMs: COPY_TIMEOUT_MS });
}

/** From an rsync daemon, over TCP without encryption. */
async function timePlainRsync(
  source: ClusterNode,
  target: ClusterNode,
): Promise<{ readonly copiedMs: number; readonly flushedMs: number }> {
  const config = `${source.host.directory}/rsyncd.conf`;
  writeFileSync(config, `[data]\npath = ${await dataPathOf(source)}\nuid = 0\ngid = 0\nreverse lookup = no\n`);
  const listen = [`--address=${source.host.address}`, `--port=${RSYNC_PORT}`];
  const daemon = await source.host.spawn(['rsync', '--daemon', '--no-detach', `--config=${config}`, ...listen]);
  const url = `rsync://${source.host.address}:${RSYNC_PORT}/`;
  const run = (argv: readonly string[]): Promise<string> =>
    mustRunCommand([...target.host.enterCommand, ...argv], { timeoutMs: COPY_TIMEOUT_MS });
  await eventually(() => run(['rsync', url]), { timeoutMs: 30_000, what: 'the rsync daemon answers' });
  const copy = `${target.host.directory}/plain-copy`;
  const beganAtMs = performance.now();
  await run(['rsync', '-aHAXS', '--numeric-ids', `${url}data/`, copy]);
  const copiedMs = performance.now() - beganAtMs;
  await run(['sync', '-f', copy]);
  const flushedMs = performance.now() - beganAtMs;
  await daemon.stop();
  rmSync(copy, { recursive: true });
  await run(['sync', '-f', target.host.directory]);
  return { copiedMs, flushedMs };
}

function longestGapMs(ticksPath: string): number {
  const ticks = readFileSync(ticksPath, 'utf8').trim().split('\n').map(Number);
  return ticks.reduce((longest, tick, index) => Math.max(longest, tick - (ticks[index - 1] ?? tick)), 0) * 1000;
}
