import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { buildTestImage, condaForgeProgram, eventually, Lab, type LabHost, mustRunCommand } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { median } from './latency.ts';
import { startManagerNode } from './manager-node.ts';
import { connectOverSsh, ROUND_TRIP_MS } from './ssh-hosts.ts';
import { SwarmPeer } from './swarm.ts';

const SERVICES = 8;
const SETTLE_TIMEOUT_MS = 120_000;
const COMMANDS = ['service ls', 'service logs --tail 5', 'exec true', 'unchanged deploy'] as const;

type CommandLines = Readonly<Record<(typeof COMMANDS)[number], readonly string[]>>;

interface Racer {
  readonly name: string;
  readonly lines: CommandLines;
  /** Called for each run. */
  readonly environment: () => Readonly<Record<string, string>>;
}

/** Everyday commands through a real sshd and a slow link, beside `docker -H ssh://` on a Swarm. */
export async function benchLaptop({ rounds }: BenchOptions): Promise<void> {
  const docker = await condaForgeProgram('docker', 'docker-cli');
  const sshd = await condaForgeProgram('sshd', 'openssh', { ignoresPath: true });
  if (docker === undefined || sshd === undefined) return;
  console.log(`\nFrom a laptop: SSH with a round trip of ${ROUND_TRIP_MS} ms, median of ${rounds} rounds`);
  const image = await buildTestImage();
  const hosts = ['skep', 'swarm'].map((name) => ({ name, engine: true }));
  const lab = await Lab.create({ name: 'bench-laptop', hosts, clients: ['laptop'], images: [image] });
  // For swarmctl's shared logins, whose sockets need a short path.
  const sockets = mkdtempSync('/tmp/skep-bench-');
  try {
    const laptop = lab.host('laptop');
    const { directory } = laptop;
    const file = writeStackFile(directory, image.reference);
    const skep = await prepareSkep(lab.host('skep'), file, directory);
    const swarm = await prepareSwarm(lab.host('swarm'), file, docker);
    const { plain, persistent } = await connectOverSsh(laptop, lab.hosts, { docker, sshd });
    const own = { ...plain, SKEP_CONFIG: directory, XDG_CACHE_HOME: directory, NODE_EXTRA_CA_CERTS: '' };
    await race(laptop, rounds, [
      {
        name: 'Skep, first',
        lines: skep,
        environment: () => ({ ...own, XDG_RUNTIME_DIR: mkdtempSync(`${sockets}/`) }),
      },
      { name: 'Skep, later', lines: skep, environment: () => ({ ...own, XDG_RUNTIME_DIR: sockets }) },
      { name: 'Docker', lines: swarm, environment: () => plain },
      { name: 'Docker, ControlPersist', lines: swarm, environment: () => persistent },
    ]);
  } finally {
    await lab.destroy();
    rmSync(sockets, { recursive: true });
  }
}

function writeStackFile(directory: string, image: string): string {
  const service = { image, command: ['sh', '-c', 'seq 20; exec sleep 9999'], deploy: { endpoint_mode: 'dnsrr' } };
  const services = Object.fromEntries(Array.from({ length: SERVICES }, (_, at) => [`app${at}`, service]));
  const file = `${directory}/compose.yaml`;
  writeFileSync(file, JSON.stringify({ version: '3.8', services }));
  return file;
}

/** Deploys the stack, and saves a context as `node add` does. */
async function prepareSkep(host: LabHost, file: string, configDirectory: string): Promise<CommandLines> {
  const { swarmctl } = await startManagerNode(host);
  const [program = '', , socket = ''] = swarmctl;
  const deploy = ['stack', 'deploy', '--no-resolve-image', '-c', file];
  await mustRunCommand([...swarmctl, ...deploy, 'shop'], { timeoutMs: SETTLE_TIMEOUT_MS });
  const clusterId = (await mustRunCommand([...swarmctl, 'cluster', 'inspect', '--format', '{{.id}}'])).trim();
  const managerAddresses = [socket.replace('unix://', `ssh://root@${host.address}`)];
  mkdirSync(`${configDirectory}/contexts`);
  writeFileSync(
    `${configDirectory}/contexts/far.json`,
    JSON.stringify({ transport: 'ssh', clusterId, managerAddresses }),
  );
  return commandLines([program, '--context', 'far'], 'shop_app0', deploy);
}

async function prepareSwarm(host: LabHost, file: string, docker: string): Promise<CommandLines> {
  (await SwarmPeer.start([host], 1)).close();
  const deploy = ['stack', 'deploy', '--resolve-image', 'never', '-c', file];
  await mustRunCommand([docker, '-H', `unix://${host.dockerSocket}`, ...deploy, '--detach', 'shop']);
  const container = await eventually(
    async () => {
      const running = (await host.engine.list()).filter(({ State }) => State === 'running');
      if (running.length < SERVICES) throw new Error(`${running.length} run`);
      return running[0]?.Id ?? '';
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: "the Swarm's tasks run" },
  );
  return commandLines([docker, '-H', `ssh://root@${host.address}`], container, deploy);
}

function commandLines(client: readonly string[], execTarget: string, deploy: readonly string[]): CommandLines {
  return {
    'service ls': [...client, 'service', 'ls'],
    'service logs --tail 5': [...client, 'service', 'logs', '--tail', '5', 'shop_app0'],
    'exec true': [...client, 'exec', execTarget, 'true'],
    'unchanged deploy': [...client, ...deploy, '--detach', 'shop'],
  };
}

/** The racers take turns, after a round that fills the code cache and opens the shared logins. */
async function race(laptop: LabHost, rounds: number, racers: readonly Racer[]): Promise<void> {
  for (const command of COMMANDS) {
    const runs = racers.map((racer) => ({ ...racer, timesMs: [] as number[] }));
    for (let round = -1; round < rounds; round += 1) {
      for (const { name, lines, environment, timesMs } of runs) {
        const env = environment();
        const startedAtMs = performance.now();
        const { code, stderr } = await laptop.exec(lines[command], { env });
        if (code !== 0) throw new Error(`${name}: ${command} exited with ${code}: ${stderr}`);
        if (round >= 0) timesMs.push(performance.now() - startedAtMs);
      }
    }
    console.log(`  ${command}`);
    for (const { name, timesMs } of runs) {
      const range = `(${Math.min(...timesMs).toFixed(0)} to ${Math.max(...timesMs).toFixed(0)})`;
      console.log(`    ${name.padEnd(24)} ${median(timesMs).toFixed(0).padStart(5)} ms ${range}`);
    }
  }
}
