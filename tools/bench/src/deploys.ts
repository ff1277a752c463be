import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { buildTestImage, mustRunCommand } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, withContest } from './contest.ts';
import { type Orchestrator, type Skep, Swarm } from './orchestrators.ts';
import { projectOf, writeStack } from './stack-file.ts';
import { Table } from './table.ts';
import { startStopwatch, turns } from './turns.ts';

const FOLDER_SIZES = [10, 1_000];
const FILE_BYTES = 20_000;
const TIMEOUT_MS = 180_000;

/** One `stack deploy` that changes a variable. It mostly waits, so the rivals run side by side. */
export async function benchHealthCheck(): Promise<void> {
  console.log('\n## A release with a health check\n\nTwo replicas on one node, with a route in Skep. One round.');
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 1 }, async ({ systems }) => {
    const deploy = (system: Orchestrator, version: string, healthcheck: object): Promise<string> => {
      const web = {
        image: image.reference,
        environment: { WEB_VERSION: version },
        healthcheck: { test: ['CMD', '/bin/healthy'], ...healthcheck },
        deploy: { replicas: 2, endpoint_mode: system instanceof Swarm ? 'dnsrr' : 'vip' },
        'x-routes': ['shop.test:80,tls=internal'],
      };
      return system.run(...writeStack(system, { web }));
    };
    await eachOf(systems, (system) => deploy(system, '1', { interval: '1s' }));
    const table = new Table(systems);
    const release = async (system: Orchestrator): Promise<void> => {
      const elapsed = await startStopwatch();
      await deploy(system, '2', {});
      table.add("`stack deploy`, with Docker's default interval", system, elapsed(), 's');
    };
    await release(systems[0]);
    await eachOf(systems.slice(1), release);
    console.log(table.toString());
  });
}

/** Releases of a service that mounts a writable folder of its project. Swarm sends no files. */
export async function benchProjectFolder({ slowRounds }: BenchOptions): Promise<void> {
  const method = `One replica, files of ${FILE_BYTES / 1_000} kB, no monitor period, median of ${slowRounds} rounds.`;
  console.log(`\n## A release with a project folder\n\n${method}`);
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 1 }, async ({ lab, systems: [current, previous] }) => {
    const systems = [current, previous];
    // Through a node's socket, a relative path would be a path of that node.
    await eachOf(systems, async (system) => {
      const bundle = `${system.leader.directory}/user.tar`;
      await system.run('user', 'create', 'bench', '--role=admin', `--output=${bundle}`);
      await mustRunCommand([system.program, 'context', 'import', system.leader.name, bundle]);
    });
    const table = new Table(systems);
    for (const size of FOLDER_SIZES) {
      const write = (system: Skep, file: number): void => {
        mkdirSync(`${projectOf(system)}/site${size}`, { recursive: true });
        writeFileSync(`${projectOf(system)}/site${size}/${file}`, randomBytes(FILE_BYTES));
      };
      const deploy = (system: Skep, version: number): Promise<string> => {
        const web = {
          image: image.reference,
          environment: { WEB_VERSION: String(version) },
          volumes: [`./site${size}:/site${size}`],
          deploy: { update_config: { monitor: '1ms' } },
        };
        const client = [...lab.host('laptop').enterCommand, system.program, '--context', system.leader.name];
        return mustRunCommand([...client, ...writeStack(system, { web })], { timeoutMs: TIMEOUT_MS });
      };
      await eachOf(systems, (system) => {
        for (let file = 0; file < size; file += 1) write(system, file);
        return deploy(system, -1);
      });
      for (const [system, round] of turns(systems, slowRounds)) {
        await measure(table, `${size} files, a changed variable`, system, () => deploy(system, round));
        write(system, round);
        await measure(table, `${size} files, one edited`, system, () => deploy(system, round));
      }
    }
    console.log(table.toString());
  });
}

async function measure(table: Table, row: string, system: Skep, deploy: () => Promise<unknown>): Promise<void> {
  const { directory, engine } = system.leader;
  const storedMegabytes = async (): Promise<number> =>
    Number.parseInt(await mustRunCommand(['du', '-sB1', `${directory}/skep/worker/projects`]), 10) / 1e6;
  const [megabytes, since] = [await storedMegabytes(), Date.now() / 1_000];
  const elapsed = await startStopwatch();
  await deploy();
  table.add(`${row}: time`, system, elapsed(), 's');
  const filters = encodeURIComponent(JSON.stringify({ type: ['container'], event: ['create'] }));
  const { body } = await engine.request('GET', `/events?since=${since}&until=${Date.now() / 1_000}&filters=${filters}`);
  const helpers = body.split('\n').filter((line) => line !== '' && !line.includes('"name":"shop_web.'));
  table.add(`${row}: helper containers`, system, helpers.length, '');
  table.add(`${row}: added to the node's store`, system, (await storedMegabytes()) - megabytes, 'MB');
}
