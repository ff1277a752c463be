import type { LocalVolume, VolumeSnapshot } from '@skep/contracts';
import type { ClusterNode, SimRandom } from '@skep/testing';
import type { Restore, Span } from './history.ts';
import { pick, type Run, type Verdict } from './run.ts';
import { replicas, VOLUME } from './shop.ts';
import type { Traffic } from './traffic.ts';

/** The data was handled, but a service is not healthy. */
const EXIT_UNHEALTHY = 3;

/** Moves, backs up and restores the database's volume, and removes the copies that this leaves. */
export class VolumeUser {
  readonly restores: Restore[] = [];
  readonly #run: Run;
  readonly #random: SimRandom;
  readonly #traffic: Traffic;
  /** The last two, which retention keeps. */
  #backups: (Span & { readonly id: string })[] = [];

  constructor(run: Run, random: SimRandom, traffic: Traffic) {
    this.#run = run;
    this.#random = random;
    this.#traffic = traffic;
  }

  async step(): Promise<void> {
    const name = pick(this.#random, ['move', 'back up', 'restore']);
    const method = pick(this.#random, ['stop', 'pause', 'dump']);
    const choice = this.#random.nextInt(0, 2);
    // The history's check needs to know the rows between any two operations.
    await this.#traffic.nextWrite();
    const backup = this.#backups[choice] ?? this.#backups[0];
    if (name === 'move') await this.#move(choice);
    else if (name === 'back up' || backup === undefined) await this.#backUp(method);
    else await this.#restore(backup);
    await this.removeStaleCopies();
  }

  /** A fault may prevent a removal. The next call tries again. */
  async removeStaleCopies(): Promise<void> {
    for (const { name, hostname, stale } of (await this.#volume()).copies) {
      if (stale) await this.#run.operate('remove a copy', 'volume', ['volume', 'rm', '--node', hostname, name]);
    }
  }

  async #volume(): Promise<LocalVolume> {
    const volumes = await this.#run.read<LocalVolume[]>('volume', 'ls', '--local');
    const volume = volumes.find(({ name }) => name === VOLUME);
    if (volume === undefined) throw new Error(`${VOLUME} is not listed`);
    return volume;
  }

  /** An operation may outlive a command that did not succeed, so its effect is judged after `volume wait`. */
  async #operate(name: string, args: readonly string[]): Promise<Verdict> {
    const verdict = await this.#run.operate(name, 'volume', ['volume', ...args]);
    this.#run.checkCause(name, verdict, 'release');
    if (verdict.code === EXIT_UNHEALTHY) return { ...verdict, outcome: 'succeeded' };
    if (verdict.outcome === 'succeeded') return verdict;
    const wait = async (): Promise<Verdict | false> => {
      // Without a quorum, `volume wait` fails although the operation has not ended. This read waits for a quorum.
      await this.#volume();
      const waited = await this.#run.swarmctl(['volume', 'wait', VOLUME]);
      return waited.outcome !== 'unknown' && this.#run.quorumLostAtMs === Infinity && waited;
    };
    const { endMs, stderr } = await this.#run.disturb('volume', () => this.#run.until(`the end of the ${name}`, wait));
    return verdict.outcome === 'unknown' ? { ...verdict, endMs, stderr } : verdict;
  }

  async #move(choice: number): Promise<void> {
    const source = (await this.#volume()).hostname;
    const target = this.#run.cluster.workers.filter(({ name }) => name !== source)[choice]?.name ?? '';
    const { outcome } = await this.#operate('move', ['move', VOLUME, target]);
    if (outcome === 'unknown') return;
    const wanted = outcome === 'succeeded' ? target : source;
    await this.#traffic.nextWrite();
    const servers = (await replicas(this.#run)).filter(({ isDatabase }) => isDatabase).map(({ node }) => node.name);
    const pinned = (await this.#volume()).hostname;
    if ([pinned, ...servers].every((name) => name === wanted)) return;
    this.#run.violate(`a move to ${target} ${outcome}, but the pin is on ${pinned} and servers on [${servers.join()}]`);
  }

  async #backUp(method: string): Promise<void> {
    const askedAtMs = Date.now();
    const { outcome, stdout, stderr, startMs, endMs } = await this.#operate('back up', [
      'backup',
      '--method',
      method,
      VOLUME,
    ]);
    const id = stdout.trim();
    if (outcome === 'unknown') return;
    const listed = await this.#run.read<VolumeSnapshot[]>('volume', 'backups', VOLUME);
    if (outcome === 'failed') {
      const taken = listed.find(({ takenAtMs }) => takenAtMs >= askedAtMs);
      if (taken !== undefined) throw new Error(`a backup was reported as failed, but is listed as ${taken.id}`);
      return;
    }
    const ids = listed.flatMap((one) => (stderr.includes('Both IDs work') ? [one.id, one.formerId] : [one.id]));
    if (id === '' || !ids.some((one) => one?.startsWith(id))) throw new Error(`the backup "${id}" is not listed`);
    this.#backups = [...this.#backups.slice(-1), { id, startMs, endMs }];
  }

  async #restore(backup: Span & { readonly id: string }): Promise<void> {
    const verdict = await this.#operate('restore', ['restore', '--snapshot', backup.id, VOLUME]);
    this.restores.push({ outcome: verdict.outcome, startMs: verdict.startMs, endMs: verdict.endMs, backup });
    const [, former] = /Node (\w+) did not answer, so .* may still be running/.exec(verdict.stderr) ?? [];
    if (former !== undefined) await this.#shun(this.#run.cluster.node(former));
  }

  /** Does what the restore's warning asks. Without a warning, a row that the old server takes counts as lost. */
  async #shun(former: ClusterNode): Promise<void> {
    const run = this.#run;
    const hasStopped = async (): Promise<boolean> =>
      !run.faulty.includes(former) &&
      !(await replicas(run)).some(({ isDatabase, node }) => isDatabase && node === former);
    run.count('restores that left a server behind');
    run.shunned = former;
    await run.until(`the end of the server on ${former.name}`, hasStopped).finally(() => (run.shunned = undefined));
  }
}
