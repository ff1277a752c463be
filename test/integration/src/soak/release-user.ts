import { writeFileSync } from 'node:fs';
import type { Task } from '@skep/contracts';
import type { SimRandom } from '@skep/testing';
import { pick, type Run, type Verdict } from './run.ts';
import { composeFile, type Release, type Replica, replicas, STACK, WEB_REPLICAS } from './shop.ts';

const OPERATIONS = [
  ...['deploy web', 'deploy web', 'deploy database', 'deploy broken'],
  ...['rename web', 'rename database', 'roll back', 'roll back', 'remove'],
];
const REDEPLOY_COUNT_MAX = 5;

/** Deploys, renames, rolls back and removes the stack, and compares each verdict with the engines. */
export class ReleaseUser {
  readonly #run: Run;
  readonly #random: SimRandom;
  #release: Release = { dbName: 'db', dbVersion: 0, webName: 'web', webVersion: 0 };
  /** The last two revisions that succeeded. */
  #revisions: { readonly number: number; readonly release: Release }[] = [];
  #version = 0;

  constructor(run: Run, random: SimRandom) {
    this.#run = run;
    this.#random = random;
  }

  async step(): Promise<void> {
    const name = pick(this.#random, OPERATIONS);
    let isKnown = false;
    await this.#run.attempt(name, async () => {
      isKnown = await this.#perform(name);
    });
    if (!isKnown) await this.redeploy();
  }

  /** Brings the stack into a known state, as a user does after a failure. */
  async redeploy(): Promise<void> {
    for (let count = 0; count < REDEPLOY_COUNT_MAX; count += 1) {
      if (await this.#deploy('deploy again', { webVersion: ++this.#version })) return;
      await this.#run.until('the end of the fault', () => this.#run.faulty.length === 0);
    }
    throw new Error(`${REDEPLOY_COUNT_MAX} deploys in a row did not succeed`);
  }

  /** Returns whether the stack now runs a known release. */
  #perform(name: string): Promise<boolean> {
    const { dbName, webName } = this.#release;
    if (name === 'deploy web') return this.#deploy(name, { webVersion: ++this.#version });
    if (name === 'deploy database') return this.#deploy(name, { dbVersion: ++this.#version });
    if (name === 'rename web') return this.#deploy(name, { webName: webName === 'web' ? 'front' : 'web' });
    if (name === 'rename database') return this.#deploy(name, { dbName: dbName === 'db' ? 'store' : 'db' });
    if (name === 'deploy broken') return this.#deployBroken(name);
    return name === 'remove' ? this.#remove(name) : this.#rollBack(name);
  }

  #send(name: string, release: Release, isBroken: boolean): Promise<Verdict> {
    const file = `${this.#run.cluster.client.directory}/compose.yaml`;
    writeFileSync(file, composeFile(release, isBroken));
    const flags = isBroken ? ['--rollback-on-failure'] : [];
    return this.#run.operate(name, 'release', ['stack', 'deploy', '-c', file, '--prune', ...flags, STACK]);
  }

  async #deploy(name: string, change: Partial<Release>): Promise<boolean> {
    const release = { ...this.#release, ...change };
    return this.#judge(name, await this.#send(name, release, false), release);
  }

  async #deployBroken(name: string): Promise<boolean> {
    const verdict = await this.#send(name, { ...this.#release, webVersion: ++this.#version }, true);
    if (verdict.code === 0) throw new Error('a release that cannot start was reported as a success');
    if (!(verdict.stdout + verdict.stderr).includes('was rolled back to revision')) return false;
    await this.#expectEngines(verdict, this.#release);
    return true;
  }

  async #rollBack(name: string): Promise<boolean> {
    const target = this.#revisions.at(-2);
    if (target === undefined) return true;
    const verdict = await this.#run.operate(name, 'release', ['stack', 'rollback', '--to', `${target.number}`, STACK]);
    return this.#judge(name, verdict, target.release);
  }

  async #remove(name: string): Promise<boolean> {
    this.#run.isStackRemoved = true;
    this.#revisions = [];
    const verdict = await this.#run.operate(name, 'release', ['stack', 'rm', STACK]);
    this.#run.checkCause(name, verdict, 'volume');
    if (verdict.code === 0) await this.#expectEngines(verdict, undefined);
    return false;
  }

  async #judge(name: string, verdict: Verdict, release: Release): Promise<boolean> {
    this.#run.checkCause(name, verdict, 'volume');
    if (verdict.code !== 0) return false;
    this.#run.isStackRemoved = false;
    this.#release = release;
    await this.#expectEngines(verdict, release);
    const [newest] = await this.#run.read<{ number: number }[]>('stack', 'history', STACK);
    this.#revisions = [...this.#revisions.slice(-1), { number: newest?.number ?? 0, release }];
    return true;
  }

  /**
   * The engines must run exactly this release as soon as the command has ended. Only a worker's fault excuses a delay,
   * or, for a missing database, an operation on its volume.
   */
  async #expectEngines({ startMs }: Verdict, release: Release | undefined): Promise<void> {
    const run = this.#run;
    const web = release ? Array<string>(WEB_REPLICAS).fill(`${release.webName}@${release.webVersion}`) : [];
    const wanted = [...web, ...(release ? [`${release.dbName}@${release.dbVersion}`] : [])].sort().join(' ');
    const found = await replicas(run);
    if (versionsOf(found) === wanted) return run.count('releases on the engines: at once');
    const seen = versionsOf(release ? await this.#withoutStopping(found, web) : found);
    const isExcused =
      run.wasDisturbed(startMs, 'worker') || (seen === web.join(' ') && run.wasDisturbed(startMs, 'volume'));
    if (seen !== wanted && !isExcused) run.violate(`the command reported [${wanted}], but the engines run [${seen}]`);
    await run.until(`[${wanted}] on the engines`, async () => {
      const now = versionsOf(await replicas(run));
      if (now !== wanted) throw new Error(`they run [${now}]`);
    });
    run.count('releases on the engines: later');
  }

  /** A deploy does not wait for a replaced web task to exit, but it must have told it to stop. */
  async #withoutStopping(found: readonly Replica[], web: readonly string[]): Promise<Replica[]> {
    const tasks = await this.#run.read<Task[]>('stack', 'ps', STACK);
    const isKept = (id: string): boolean =>
      tasks.some(({ desiredState, status }) => desiredState === 'running' && status.container?.containerId === id);
    return found.filter(
      ({ isDatabase, version, containerId }) => isDatabase || web.includes(version) || isKept(containerId),
    );
  }
}

function versionsOf(found: readonly Replica[]): string {
  return found
    .map(({ version }) => version)
    .sort()
    .join(' ');
}
