import { mkdirSync, mkdtempDisposableSync, mkdtempSync, writeFileSync } from 'node:fs';
import { buildTestImage, condaForgeProgram, mustRunCommand } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, withContest } from './contest.ts';
import { type Orchestrator, type Skep, socketOn } from './orchestrators.ts';
import { connectOverSsh, ROUND_TRIP_MS } from './ssh-hosts.ts';
import { quietServices, writeStack } from './stack-file.ts';
import { Table } from './table.ts';
import { turns, warmUp } from './turns.ts';

const SERVICES = 8;

interface Racer {
  readonly name: string;
  readonly lines: Readonly<Record<string, readonly string[]>>;
  /** Called for each run. */
  readonly environment: () => Readonly<Record<string, string>>;
}

/** Everyday commands through a real sshd and a slow link, beside `docker -H ssh://` on a Swarm. */
export async function benchLaptop({ slowRounds }: BenchOptions): Promise<void> {
  const sshd = await condaForgeProgram('sshd', 'openssh', { ignoresPath: true });
  if (sshd === undefined) return;
  console.log(`\n## From a laptop\n\nSSH with a round trip of ${ROUND_TRIP_MS} ms, median of ${slowRounds} rounds.`);
  const image = await buildTestImage();
  const services = quietServices(SERVICES, image.reference);
  // For swarmctl's shared logins, whose sockets need a short path.
  using sockets = mkdtempDisposableSync('/tmp/skep-bench-');
  await withContest({ images: [image], nodeCount: 1 }, async ({ lab, systems }) => {
    const [current, previous, swarm] = systems;
    const laptop = lab.host('laptop');
    await eachOf(systems, (system) => system.run(...writeStack(system, services)));
    const { plain, persistent } = await connectOverSsh(laptop, lab.hosts, sshd);
    const linesOf = (system: Orchestrator, client: readonly string[], execTarget: string): Racer['lines'] => ({
      '`service ls`': [...client, 'service', 'ls'],
      '`service logs --tail 5`': [...client, 'service', 'logs', '--tail', '5', 'shop_app0'],
      '`exec … true`': [...client, 'exec', execTarget, 'true'],
      'an unchanged deploy': [...client, ...writeStack(system, services), '--detach'],
    });
    const later = async (system: Skep): Promise<Racer> => ({
      name: system.name,
      lines: linesOf(system, await saveContext(system, laptop.directory), 'shop_app0'),
      environment: () => ({ ...plain, XDG_RUNTIME_DIR: sockets.path }),
    });
    const [container] = await swarm.leader.engine.list();
    const lines = linesOf(swarm, ['docker', '-H', `ssh://root@${swarm.leader.address}`], container?.Id ?? '');
    const skep = await later(current);
    const rivals = [
      await later(previous),
      { name: 'Docker', lines, environment: () => plain },
      { name: 'Docker with `ControlPersist`', lines, environment: () => persistent },
    ];
    const environment = (): Record<string, string> => ({ ...plain, XDG_RUNTIME_DIR: mkdtempSync(`${sockets.path}/`) });
    const racers = [skep, { ...skep, name: 'Skep, logging in', environment }, ...rivals];
    const run = (racer: Racer, line: readonly string[]): Promise<string> =>
      mustRunCommand([...laptop.enterCommand, ...line], { env: racer.environment() });
    await warmUp(racers.flatMap((racer) => Object.values(racer.lines).map((line) => () => run(racer, line))));
    const table = new Table(racers, rivals);
    for (const [racer] of turns(racers, slowRounds)) {
      for (const [command, line] of Object.entries(racer.lines)) {
        const startedAtMs = performance.now();
        await run(racer, line);
        table.add(command, racer, performance.now() - startedAtMs, 'ms');
      }
    }
    console.log(table.toString());
  });
}

/** Saves a context as `node add` does, and returns the command line that uses it. */
async function saveContext(system: Skep, configDirectory: string): Promise<string[]> {
  const { name, address } = system.leader;
  const clusterId = (await system.run('cluster', 'inspect', '--format', '{{.id}}')).trim();
  const managerAddresses = [`ssh://root@${address}${socketOn(system.leader, 'manager')}`];
  mkdirSync(`${configDirectory}/contexts`, { recursive: true });
  const context = { transport: 'ssh', clusterId, managerAddresses };
  writeFileSync(`${configDirectory}/contexts/${name}.json`, JSON.stringify(context));
  return [system.program, '--context', name];
}
