import { buildTestImage, mustRunCommand } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, withContest } from './contest.ts';
import { dockerOn, type Orchestrator, releaseOn } from './orchestrators.ts';
import { quietServices, writeStack } from './stack-file.ts';
import { Table } from './table.ts';
import { turns, warmUp } from './turns.ts';

/** The stack `shop` runs. Further stacks of its size fill the cluster, with tasks that fit on no node. */
const STACK_SIZE = 5;
const SERVICES = 500;
/** The commands to time. They leave the cluster as they found it. */
const COMMANDS = [
  'service ls',
  'service ps shop_app0',
  'service inspect shop_app0',
  'service logs --tail 5 shop_app0',
  'service create -d --no-resolve-image --replicas 0 --name new app:1',
  'service update -d --label-add a=b new',
  'service rm new',
  'stack ls',
  'stack ps shop',
  'node ls',
];

interface Client {
  readonly name: string;
  readonly words: readonly string[];
}

/** The time from starting a command on a node until it has exited. */
export async function benchCli({ rounds, slowRounds }: BenchOptions): Promise<void> {
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 1 }, async ({ systems }) => {
    await eachOf(systems, (system) => system.run(...writeStack(system, quietServices(STACK_SIZE, image.reference))));
    const [current] = systems;
    const clients = systems.map(({ name, client }) => ({ name, words: client }));
    const node = { name: '`node -e 0`', words: [`${releaseOn(current.leader)}/bin/node`, '-e', '0'] };
    console.log(`\n## Command line\n\nOne node with ${STACK_SIZE} services, median of ${3 * rounds} rounds.`);
    await race(new Table([...clients, node]), [...clients, node], ['service ls'], 3 * rounds);

    const all = [...clients, { name: '`docker` on Skep', words: dockerOn(current) }];
    console.log(`\nMedian of ${slowRounds} rounds.`);
    await race(new Table(all, clients.slice(1)), all, COMMANDS, slowRounds);
    await eachOf(systems, fill);
    console.log(`\nThe same with ${SERVICES} services.`);
    await race(new Table(all, clients.slice(1)), all, COMMANDS, slowRounds);
  });
}

async function fill({ dockerApi }: Orchestrator): Promise<void> {
  for (let index = STACK_SIZE; index < SERVICES; index += 1) {
    const stack = `stack${Math.floor(index / STACK_SIZE)}`;
    await dockerApi.json('POST', '/services/create', {
      Name: `${stack}_app${index}`,
      Labels: { 'com.docker.stack.namespace': stack },
      TaskTemplate: { ContainerSpec: { Image: 'app:1' }, Placement: { Constraints: ['node.labels.absent==true'] } },
    });
  }
}

async function race(
  table: Table,
  clients: readonly Client[],
  commands: readonly string[],
  rounds: number,
): Promise<void> {
  const run = ({ words }: Client, command: string): Promise<string> =>
    mustRunCommand([...words, ...command.split(' ')]);
  await warmUp(clients.flatMap((client) => commands.map((command) => () => run(client, command))));
  for (const [client] of turns(clients, rounds)) {
    for (const command of commands) {
      const startedAtMs = performance.now();
      await run(client, command);
      table.add(`\`${command.split(' ', 2).join(' ')}\``, client, performance.now() - startedAtMs, 'ms');
    }
  }
  console.log(table.toString());
}
