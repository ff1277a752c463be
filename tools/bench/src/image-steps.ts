import { mkdtempSync, writeFileSync } from 'node:fs';
import { mustExist } from '@skep/base';
import { eventually, type LabHost } from '@skep/testing';
import { BASE_IMAGE, generateTar } from './base-image.ts';
import { ContainerStarts } from './container-starts.ts';
import { type Rival, TRANSFER_TIMEOUT_MS } from './image-rivals.ts';
import { waitForQuiet } from './quiet.ts';
import { waitForContainers } from './contest.ts';

const SERVICE = 'app';
const REPLICA_LABEL = 'bench=replica';
const SETTLE_TIMEOUT_MS = 120_000;
const QUIET_WAIT_MS = 5_000;

/** The time of a step, and the bytes that it sent over the network. */
export interface Cost {
  readonly ms: number;
  readonly bytes: number;
}

/** A version of the application, ready to be built. */
interface Source {
  readonly reference: string;
  readonly buildArgs: readonly string[];
}

export async function loadBase(rival: Rival, host: LabHost, archivePath: string): Promise<void> {
  await rival.dockerOn(host, ['load', '--input', archivePath]);
}

/** Builds the version and creates the service. `flags` must put one replica on each node. */
export function createApp(rival: Rival, version: string, flags: readonly string[]): Promise<Cost> {
  const common = ['--name', SERVICE, '--container-label', REPLICA_LABEL, '--update-monitor', '1s'];
  return deploy(rival, version, 'create', (reference) => [...common, ...flags, reference]);
}

/** Builds the version and updates the service. Returns once the update is complete, which is after the timed part. */
export async function updateApp(rival: Rival, version: string): Promise<Cost> {
  const cost = await deploy(rival, version, 'update', (reference) => ['--image', reference, SERVICE]);
  const inspect = ['service', 'inspect', '--format', '{{.UpdateStatus.State}}', SERVICE];
  await eventually(async () => (await rival.docker(inspect)).trim() === 'completed', {
    timeoutMs: SETTLE_TIMEOUT_MS,
    what: `the update of ${rival.name} is complete`,
    intervalMs: 250,
  });
  return cost;
}

export async function removeApp(rival: Rival): Promise<void> {
  await rival.docker(['service', 'rm', SERVICE]);
  await waitForContainers(
    rival.nodes.map(({ engine }) => engine),
    0,
  );
}

/** Builds the version on the laptop, with a new layer of `layerBytes` if that is above 0, and times only its push. */
export async function pushApp(rival: Rival, version: string, layerBytes = 0): Promise<Cost> {
  const { reference, buildArgs } = writeSource(rival, version, layerBytes);
  await rival.dockerOn(rival.laptop, buildArgs);
  const cost = await measure(rival, [rival.laptop], () => rival.pushFromLaptop(reference));
  const script = await rival.docker(['run', '--rm', '--network', 'none', reference, 'cat', '/app/main.sh']);
  if (script !== scriptOf(version)) throw new Error(`${reference} in ${rival.name} has another script: ${script}`);
  return cost;
}

/** From the start of the build until a replica has started on each node. */
async function deploy(
  rival: Rival,
  version: string,
  verb: 'create' | 'update',
  argsFor: (reference: string) => string[],
): Promise<Cost> {
  const { reference, buildArgs } = writeSource(rival, version, 0);
  const sockets = rival.nodes.map(({ dockerSocket }) => dockerSocket);
  const starts = await ContainerStarts.watch(sockets, [REPLICA_LABEL]);
  const cost = await measure(rival, rival.nodes, async () => {
    await rival.docker(buildArgs);
    await rival.publish(reference);
    await Promise.all([
      starts.next(sockets.length, AbortSignal.timeout(TRANSFER_TIMEOUT_MS)),
      rival.docker(['service', verb, '--detach', ...rival.resolveFlags, ...argsFor(reference)]),
    ]);
  }).finally(() => starts.close());
  for (const node of rival.nodes) await mustRunVersion(node, version);
  return cost;
}

async function mustRunVersion({ engine, name }: LabHost, version: string): Promise<void> {
  const check = async (): Promise<void> => {
    const running = (await engine.list([REPLICA_LABEL])).filter(({ State }) => State === 'running');
    const results = await Promise.all(running.map(({ Id }) => engine.exec(Id, ['cat', '/tmp/version'])));
    const versions = results.map(({ output }) => output.trim()).join(', ');
    if (versions !== version) throw new Error(`it runs [${versions}]`);
  };
  await eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what: `${name} runs one replica of ${version}` });
}

function scriptOf(version: string): string {
  return `echo ${version} > /tmp/version\nexec /bin/web\n`;
}

function writeSource(rival: Rival, version: string, layerBytes: number): Source {
  const directory = mkdtempSync(`${rival.laptop.directory}/context-`);
  const lines = [`FROM ${BASE_IMAGE}`];
  if (layerBytes > 0) {
    writeFileSync(`${directory}/files.tar`, Buffer.concat([...generateTar(version, layerBytes)]));
    lines.push('ADD files.tar /');
  }
  lines.push('COPY main.sh /app/', 'CMD ["sh", "/app/main.sh"]');
  writeFileSync(`${directory}/Dockerfile`, lines.join('\n'));
  writeFileSync(`${directory}/main.sh`, scriptOf(version));
  const reference = rival.referenceOf(`app:${version}`);
  return { reference, buildArgs: ['build', '--tag', reference, directory] };
}

/** Times `act`, and counts the bytes that the `senders` put on the network meanwhile. */
async function measure(rival: Rival, senders: readonly LabHost[], act: () => Promise<unknown>): Promise<Cost> {
  const sentBytes = async (): Promise<number> => {
    const tables = await Promise.all(senders.map((host) => rival.run(host, ['cat', '/proc/net/dev'])));
    return tables.reduce((sum, table) => sum + parseSentBytes(table), 0);
  };
  await rival.run(rival.builder, ['sync', '-f', rival.builder.directory]);
  await waitForQuiet(QUIET_WAIT_MS);
  const bytesBefore = await sentBytes();
  const beganAtMs = performance.now();
  await act();
  const ms = performance.now() - beganAtMs;
  return { ms, bytes: (await sentBytes()) - bytesBefore };
}

/** In /proc/net/dev, an interface's line has eight counters of what it received, and then the bytes that it sent. */
function parseSentBytes(table: string): number {
  return Number(mustExist(/^ *eth0:\s*(?:\d+ +){8}(\d+)/m.exec(table) ?? undefined, 'the counters of eth0')[1]);
}
