import { fileURLToPath } from 'node:url';
import { CURRENT_RELEASE, Lab, mustRunCommand } from '@skep/testing';
import { median } from './latency.ts';
import { startManagerNode } from './manager-node.ts';
import { SwarmPeer } from './swarm.ts';

const SERVICES = 10;
const WARM_UP_ROUNDS = 3;
const ROUNDS = 21;
const NODE = `${CURRENT_RELEASE}/bin/node`;
const NPM_LAUNCHER = fileURLToPath(new URL('../../../deploy/npm/swarmctl.mjs', import.meta.url));
const LIST = ['service', 'ls'];
const CREATE = ['service', 'create', '--detach', '--no-resolve-image', '--replicas', '0', '--name'];

/** The time from starting a command until it has exited, beside an empty Node.js and Docker's client on a Swarm. */
export async function benchCli(): Promise<void> {
  console.log(`\nCommand line: a cluster of one node with ${SERVICES} services, median of ${ROUNDS} rounds`);
  const hosts = ['skep', 'swarm'].map((name) => ({ name, engine: true }));
  const lab = await Lab.create({ name: 'bench-cli', hosts });
  try {
    const { swarmctl } = await startManagerNode(lab.host('skep'));
    (await SwarmPeer.start([lab.host('swarm')], 1)).close();
    const docker = ['docker', '--host', `unix://${lab.host('swarm').dockerSocket}`];
    for (let index = 0; index < SERVICES; index += 1) {
      for (const client of [swarmctl, docker]) await mustRunCommand([...client, ...CREATE, `app-${index}`, 'app:1']);
    }
    const commands = {
      'node -e 0': [NODE, '-e', '0'],
      'swarmctl service ls': [...swarmctl, ...LIST],
      'swarmctl service ls (npm)': [NODE, NPM_LAUNCHER, ...swarmctl.slice(1), ...LIST],
      'swarmctl service ls, no cache': ['env', 'NODE_DISABLE_COMPILE_CACHE=1', ...swarmctl, ...LIST],
      'docker service ls': [...docker, ...LIST],
      'swarmctl service create': [...swarmctl, ...CREATE, 'new', 'app:1'],
      'swarmctl service rm': [...swarmctl, 'service', 'rm', 'new'],
      'docker service create': [...docker, ...CREATE, 'new', 'app:1'],
      'docker service rm': [...docker, 'service', 'rm', 'new'],
      'swarmctl --help': [...swarmctl, '--help'],
    };
    // A code cache of its own, which the warm-up fills.
    const medians = await timeInTurns(commands, { XDG_CACHE_HOME: lab.host('skep').directory });
    for (const [name, ms] of medians) {
      const ratio = ms / (medians.get('node -e 0') ?? Number.NaN);
      console.log(`  ${name.padEnd(30)} ${ms.toFixed(0).padStart(4)} ms   ${ratio.toFixed(2)} x node -e 0`);
    }
  } finally {
    await lab.destroy();
  }
}

/** Each round runs every command once, so that a change in the machine's speed affects them all. */
async function timeInTurns(
  commands: Readonly<Record<string, readonly string[]>>,
  env: Readonly<Record<string, string>>,
): Promise<Map<string, number>> {
  const runs = Object.entries(commands).map(([name, argv]) => ({ name, argv, timesMs: [] as number[] }));
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round += 1) {
    for (const { argv, timesMs } of runs) {
      const startedAtMs = performance.now();
      await mustRunCommand(argv, { env });
      if (round >= 0) timesMs.push(performance.now() - startedAtMs);
    }
  }
  return new Map(runs.map(({ name, timesMs }) => [name, median(timesMs)]));
}
