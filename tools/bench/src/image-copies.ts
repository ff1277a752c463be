import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { chosenEngine, condaForgeProgram } from '@skep/testing';
import { writeBaseImage } from './base-image.ts';
import { countOf } from './bench-options.ts';
import { type DockerPrograms, type Rival, SkepRival, SwarmRival } from './image-rivals.ts';
import { type Cost, createApp, loadBase, pushApp, removeApp, updateApp } from './image-steps.ts';
import { median } from './latency.ts';
import { measureUsage } from './process-usage.ts';

const REPLICATED = ['--replicas', '3', '--replicas-max-per-node', '1'];
/** Global, because a replica that starts before its predecessor stops could otherwise go to any node. */
const START_FIRST = ['--mode', 'global', '--update-order', 'start-first'];
const SLOW_LINK = ['tbf', 'rate', '20mbit', 'burst', '32kb', 'latency', '100ms'];
const NEW_LAYER_MEGABYTES = 20;
/** After this long, a push over the slow link gets no further round. */
const PUSH_ROUNDS_MS_MAX = 30_000;
const MEGABYTES_MAX = 10_000;

const OPTIONS = {
  /** The size of the base image. Default: 400, or 4000 with --large. */
  megabytes: { type: 'string' },
  rounds: { type: 'string', default: '5' },
  /** Runs Skep alone, with three managers, and watches its processes. */
  large: { type: 'boolean', default: false },
  'classic-builder': { type: 'boolean', default: false },
  'skip-push': { type: 'boolean', default: false },
} as const;

/** What it costs to bring a build to three nodes, and from a laptop to the cluster, beside Swarm with a registry. */
export async function benchImageCopies(words: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...words], options: OPTIONS });
  const megabytes = countOf('megabytes', values.megabytes ?? (values.large ? '4000' : '400'), 1, MEGABYTES_MAX);
  const rounds = countOf('rounds', values.rounds, 1);
  const isClassic = values['classic-builder'];
  const docker = await condaForgeProgram('docker', 'docker-cli');
  const buildx = isClassic ? undefined : await condaForgeProgram('docker-buildx', 'docker-buildx');
  if (docker === undefined || (buildx === undefined && !isClassic)) return;
  const programs: DockerPrograms = { docker, buildx };
  const directory = mkdtempSync('/var/tmp/skep-bench-');
  const rivals: Rival[] = [];
  try {
    const { path, compressedShare } = await writeBaseImage(directory, megabytes);
    console.log(`
Image copies: a base image of ${megabytes} MB, which gzip shrinks to ${(compressedShare * 100).toFixed(0)}%
  Three ${chosenEngine()} engines with one replica each, and ${isClassic ? 'the classic builder' : 'BuildKit'}.
  A deploy lasts from the start of the build until the third replica has started. Its bytes are between nodes.`);
    const skep = await SkepRival.start(programs, values.large ? 3 : 1);
    rivals.push(skep);
    if (!values.large) rivals.push(await SwarmRival.start(programs));
    for (const rival of rivals) await loadBase(rival, rival.builder, path);
    if (values.large) await watchDeploys(skep, rounds);
    else await raceDeploys(rivals, rounds);
    if (!values.large && !values['skip-push']) await racePushes(rivals, rounds, path);
    console.log(`  load average ${loadavg()[0]?.toFixed(1)}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
    for (const { lab } of rivals) await lab.destroy();
  }
}

async function raceDeploys(rivals: readonly Rival[], rounds: number): Promise<void> {
  await race('first deploy', rivals, 1, (rival) => createApp(rival, 'first', REPLICATED));
  await race('changed line', rivals, rounds, (rival, round) => updateApp(rival, `stop-first-${round}`));
  for (const rival of rivals) {
    await removeApp(rival);
    await createApp(rival, 'global', START_FIRST);
  }
  await race('changed line, start-first', rivals, rounds, (rival, round) => updateApp(rival, `start-first-${round}`));
  for (const rival of rivals) await removeApp(rival);
}

async function racePushes(rivals: readonly Rival[], rounds: number, basePath: string): Promise<void> {
  console.log('  A push goes from a laptop that sends 20 Mbit/s, without its build. Its bytes are those sent.');
  for (const rival of rivals) {
    await loadBase(rival, rival.laptop, basePath);
    await pushApp(rival, 'seed');
    await rival.run(rival.laptop, ['tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...SLOW_LINK]);
  }
  const pushLine: Step = (rival, round) => pushApp(rival, `line-${round}`);
  const pushLayer: Step = (rival, round) => pushApp(rival, `layer-${round}`, NEW_LAYER_MEGABYTES * 1e6);
  await race('push of a changed line', rivals, rounds, pushLine, PUSH_ROUNDS_MS_MAX);
  await race(`push of a new layer of ${NEW_LAYER_MEGABYTES} MB`, rivals, rounds, pushLayer, PUSH_ROUNDS_MS_MAX);
}

async function watchDeploys(skep: SkepRival, rounds: number): Promise<void> {
  const processes = skep.processes();
  const pids = processes.map(({ pid }) => pid);
  const watch = async (title: string, count: number, step: Step): Promise<void> => {
    const before = await skep.leadership();
    const { usages } = await measureUsage(pids, () => race(title, [skep], count, step));
    for (const [index, { name }] of processes.entries()) {
      const { cpuMs = 0, extraBytes = 0 } = usages[index] ?? {};
      console.log(`    ${name.padEnd(14)} ${seconds(cpuMs)} s of CPU, ${(extraBytes / 1e6).toFixed(0)} MB more memory`);
    }
    const after = await skep.leadership();
    console.log(`    the leader ${after === before ? `is still ${after}` : `CHANGED from ${before} to ${after}`}`);
  };
  await watch('first deploy', 1, (rival) => createApp(rival, 'first', REPLICATED));
  await watch('changed line', rounds, (rival, round) => updateApp(rival, `stop-first-${round}`));
}

type Step = (rival: Rival, round: number) => Promise<Cost>;

/** The rivals take turns. Prints medians, and the ratios of the first rival to the second. */
async function race(
  title: string,
  rivals: readonly Rival[],
  rounds: number,
  step: Step,
  msMax = Infinity,
): Promise<void> {
  const results = rivals.map((rival) => ({ rival, times: [] as number[], sizes: [] as number[] }));
  const endMs = performance.now() + msMax;
  let round = 0;
  for (; round < rounds && performance.now() < endMs; round += 1) {
    for (const { rival, times, sizes } of results) {
      const { ms, bytes } = await step(rival, round);
      times.push(ms);
      sizes.push(bytes);
    }
  }
  console.log(`  ${title}, ${round === 1 ? 'one run' : `median of ${round} rounds`}`);
  for (const { rival, times, sizes } of results) {
    const range = round === 1 ? '' : `(${seconds(Math.min(...times))} to ${seconds(Math.max(...times))})`;
    const time = `${seconds(median(times)).padStart(7)} s ${range.padEnd(18)}`;
    console.log(`    ${rival.name.padEnd(6)} ${time} ${(median(sizes) / 1e6).toFixed(3).padStart(9)} MB`);
  }
  const [ours, theirs] = results;
  if (ours === undefined || theirs === undefined) return;
  const ratio = (key: 'times' | 'sizes'): string => (median(ours[key]) / median(theirs[key])).toFixed(2);
  console.log(`    ratio  ${ratio('times').padStart(7)} ${ratio('sizes').padStart(30)}`);
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(2);
}
