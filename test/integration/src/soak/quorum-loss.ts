import { writeFileSync } from 'node:fs';
import { type ClusterNode, pause, type SimRandom } from '@skep/testing';
import type { ClusterFixture } from '../cluster-fixture.ts';
import { feasibleKind, withFault } from './faults.ts';
import { pick, type Run } from './run.ts';
import { replicas } from './shop.ts';
import type { Traffic } from './traffic.ts';

const KINDS = ['kill', 'pause', 'partition', 'power cut'] as const;
/** Taken in turn. The longest outlasts the two minutes that an operation waits for a node. */
const DURATIONS_S = [30, 130, 20];
/** By then, the workers have carried out the orders that they got before the loss. */
const LAST_ORDERS_MS = 15_000;
const CHECK_PERIOD_MS = 2_000;
/** From the end of the fault until each manager has accepted a write. */
const RECOVERY_BOUND_MS = 60_000;
const EXIT_CODES_WITHOUT_QUORUM = { 'service ls': 1, status: 3, '--stale service ls': 0 };

/** Takes two of the three managers away, and checks the cluster without its quorum and after their return. */
export class QuorumLoss {
  longestRecoveryMs = 0;
  readonly #run: Run;
  readonly #fixture: ClusterFixture;
  readonly #random: SimRandom;
  readonly #traffic: Traffic;
  #lossCount = 0;
  #configCount = 0;

  constructor(run: Run, fixture: ClusterFixture, random: SimRandom, traffic: Traffic) {
    this.#run = run;
    this.#fixture = fixture;
    this.#random = random;
    this.#traffic = traffic;
  }

  /** While the users are idle, no request may fail and no container may be replaced, also when the quorum returns. */
  async atRest(): Promise<void> {
    const run = this.#run;
    const containers = async (): Promise<string> =>
      (await replicas(run)).map(({ version, containerId }) => `${version} ${containerId.slice(0, 12)}`).join(', ');
    await this.#awaitCalm();
    const before = await containers();
    const loss = this.#lose('at rest').then(() => this.#awaitCalm());
    await this.#expectServing(loss, []);
    const after = await containers();
    if (after !== before) run.violate(`a lost quorum changed the containers from [${before}] to [${after}]`);
  }

  /** An interrupted operation may have stopped a service. Whatever still serves must go on serving. */
  async duringWork(): Promise<void> {
    await this.#awaitCalm();
    await this.#lose('during work', async (lasting) => {
      await pause(LAST_ORDERS_MS);
      const stopped = await this.#traffic.findUnanswered();
      if (stopped.length > 0) this.#run.note(`already stopped: ${stopped.join(', ')}`);
      await this.#expectServing(lasting, stopped);
    });
  }

  #awaitCalm(): Promise<unknown> {
    return this.#run.until('calm', () => !this.#run.wasDisturbed(performance.now(), 'manager', 'worker'));
  }

  async #lose(when: string, watch?: (lasting: Promise<void>) => Promise<void>): Promise<void> {
    const run = this.#run;
    const seconds = DURATIONS_S[this.#lossCount++ % DURATIONS_S.length] as number;
    const leader = await this.#fixture.leader();
    const survivor = pick(this.#random, [leader, ...run.cluster.managers.filter((node) => node !== leader)]);
    const faults = run.cluster.managers
      .filter((node) => node !== survivor)
      .map((node) => ({ node, kind: feasibleKind(pick(this.#random, KINDS), node) }));
    const confirmed = await run.until('a write before the loss', () => this.#write(leader));
    const described = faults.map(({ node, kind }) => `${kind} of ${node.name}`).join(' and ');
    run.note(`fault: lost quorum ${when}, by ${described} (${leader.name} leads) for ${seconds} s`);
    run.count(`fault: lost quorum ${when}, ${survivor === leader ? 'the leader' : 'a follower'} stays`);
    await withFault(run, faults, async () => {
      const lasting = pause(seconds * 1_000);
      const partitioned = faults.filter(({ kind }) => kind === 'partition').map(({ node }) => node);
      const refusals = [survivor, ...partitioned].map((manager) => this.#expectRefusals(manager));
      run.quorumLostAtMs = performance.now();
      await Promise.all([lasting, watch?.(lasting), ...refusals]).finally(() => (run.quorumLostAtMs = Infinity));
    });
    await this.#expectRecovery(confirmed);
  }

  /** Settles as `period` does. */
  async #expectServing(period: Promise<unknown>, excused: readonly string[]): Promise<void> {
    const isOver = Promise.allSettled([period]).then(() => true);
    const failed: string[] = [];
    do {
      failed.push(...(await this.#traffic.findUnanswered()).filter((request) => !excused.includes(request)));
      this.#run.count('lost quorum: checks of the services');
    } while (!(await Promise.race([isOver, pause(CHECK_PERIOD_MS).then(() => false)])));
    if (failed.length > 0) this.#run.violate(`a lost quorum failed ${failed.length} requests, first to ${failed[0]}`);
    await period;
  }

  async #expectRefusals(manager: ClusterNode): Promise<void> {
    const run = this.#run;
    if ((await this.#write(manager)) !== false) run.violate(`${manager.name} confirmed a write without a quorum`);
    for (const [command, wanted] of Object.entries(EXIT_CODES_WITHOUT_QUORUM)) {
      const { code, stdout, stderr } = await run.swarmctl(command.split(' '), manager);
      const line = `without a quorum, "${command}" on ${manager.name} exited with ${code}`;
      run.note(line, stderr + stdout);
      if (code !== wanted) run.violate(line);
    }
  }

  async #expectRecovery(confirmed: string): Promise<void> {
    const run = this.#run;
    const startMs = performance.now();
    const written = await Promise.all(
      run.cluster.managers.map((manager) => run.until(`a write on ${manager.name}`, () => this.#write(manager))),
    );
    const recoveryMs = Math.round(performance.now() - startMs);
    this.longestRecoveryMs = Math.max(this.longestRecoveryMs, recoveryMs);
    run.note(`every manager accepts writes after ${recoveryMs} ms`);
    if (recoveryMs > RECOVERY_BOUND_MS) run.violate(`the recovery from a lost quorum took ${recoveryMs} ms`);
    const stored = (await run.read<{ id: string }[]>('config', 'ls')).map(({ id }) => id);
    const lost = [confirmed, ...written].filter((id) => !stored.includes(id));
    if (lost.length > 0) run.violate(`the confirmed configs [${lost.join()}] are gone after a lost quorum`);
    await run.swarmctl(['config', 'rm', ...stored]);
  }

  /** Creates a config, and returns its ID if the manager confirms it. */
  async #write(manager: ClusterNode): Promise<string | false> {
    const name = `write-${++this.#configCount}`;
    const file = `${this.#run.cluster.client.directory}/${name}`;
    writeFileSync(file, name);
    const { code, stdout } = await this.#run.swarmctl(['config', 'create', name, file], manager);
    return code === 0 && stdout.trim();
  }
}
