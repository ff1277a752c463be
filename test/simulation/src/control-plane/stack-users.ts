import { messageOf, type SeededRandom } from '@skep/base';
import type { StackRevision, VolumePin } from '@skep/contracts';
import { DeployError, deployStack, removeStacks, type StackRequest, stackOf } from '@skep/deploy';
import { READ } from '@skep/deploy/control';
import { type Clock, RpcError } from '@skep/ports';
import { machineIn, type PlaneTruth } from './plane-truth.ts';
import type { ReleaseChecker } from './release-checker.ts';
import type { ApiClient } from './sim-api.ts';
import { isMigration } from './sim-image.ts';
import { ApplicationFile, StackFile } from './stack-files.ts';
import type { VolumeCommands } from './volume-commands.ts';

const COMMANDS = {
  stacks: [
    ...(['deploy', 'deploy', 'deploy', 'deploy', 'deploy', 'hotfix', 'hotfix', 'rollback', 'remove'] as const),
    ...(['move', 'move', 'move', 'backup', 'backup', 'backup', 'restore', 'restore', 'restore', 'restore'] as const),
    ...(['cancel', 'verify', 'undo'] as const),
  ],
  restores: [
    ...(['backup', 'backup', 'restore', 'restore', 'restore', 'undo', 'undo', 'verify', 'verify', 'verify'] as const),
    ...(['damage', 'emptySpool', 'emptySpool', 'move', 'hotfix'] as const),
  ],
  applications: [
    ...(['deployWithBackup', 'deployWithBackup', 'backUpStack', 'hotfix', 'move', 'rollBackWithData'] as const),
    ...(['restoreStack', 'restoreStack', 'restoreStack', 'undoStackRestore', 'undoStackRestore', 'cancel'] as const),
  ],
} as const;
/** The chance that an application's user does not wait for the operation or deploy in progress. */
const IMPATIENCE_CHANCE = 0.05;
const DEPLOYS_AT_ONCE_MAX = 3;
/** Half of the default, so that a deploy and its rollback can time out within a run. */
const TIMEOUT_MS = 60_000;
const POLL_MS = 1_000;
const WAIT_MS_MAX = 600_000;
const NEVER = new AbortController().signal;

interface ReleaseOptions {
  readonly rollbackOnFailure: boolean;
  readonly isDetached: boolean;
  readonly takesBackup?: boolean;
}

/** An expected way for a command to fail, which is no finding. */
class GivenUp extends Error {}

export interface StackUsersDependencies extends PlaneTruth {
  readonly api: ApiClient;
  readonly random: SeededRandom;
  readonly clock: Clock;
  readonly checker: ReleaseChecker;
  readonly volumeCommands: VolumeCommands;
}

/** Users who work on the same stacks and volumes through the API, without regard for each other. */
export class StackUsers {
  private readonly parts: StackUsersDependencies;
  private readonly running = new Set<{ readonly command: string }>();
  private files: readonly StackFile[] = [];
  /** The stacks that have been deployed with success since the faults ended. */
  private readonly repaired = new Set<string>();
  private count = 0;

  constructor(parts: StackUsersDependencies) {
    this.parts = parts;
  }

  /** What the users still wait for. */
  get unfinished(): string | undefined {
    const [first] = this.running;
    const broken = this.files.find(({ stack }) => !this.repaired.has(stack));
    return first === undefined ? broken && `no deploy of ${broken.stack} succeeds` : `${first.command} has not ended`;
  }

  /** Starts a command, and does not wait for it. */
  act(scenario: keyof typeof COMMANDS): void {
    const { random, view, volumeCommands } = this.parts;
    if (this.files.length === 0) {
      const stacks = scenario === 'stacks' ? random.pick([['shop'], ['shop'], ['shop', 'wiki']]) : ['shop'];
      const File = scenario === 'applications' ? ApplicationFile : StackFile;
      const isLarge = (): boolean => scenario === 'restores' || (scenario === 'stacks' && random.chance(0.3));
      this.files = stacks.map((stack) => new File(stack, random, isLarge()));
    }
    const isSettingUp = [...this.running].some(({ command }) => command === 'set-up');
    if (view().cluster()?.backups === undefined && !isSettingUp) this.start('set-up', '', () => this.setUpBackups());
    const file = random.pick(this.files);
    const isBusy = view().get('pin', file.volume)?.operation !== undefined;
    if (scenario === 'restores' && isBusy) return;
    if (scenario === 'applications' && (isBusy || this.running.size > 0) && !random.chance(IMPATIENCE_CHANCE)) return;
    const isDeployed = view()
      .list('service')
      .some((service) => stackOf(service) === file.stack);
    const command = isDeployed ? random.pick<(typeof COMMANDS)[typeof scenario][number]>(COMMANDS[scenario]) : 'deploy';
    const deployCount = [...this.running].filter((one) => one.command === 'deploy').length;
    if (command === 'deploy' && deployCount >= DEPLOYS_AT_ONCE_MAX) return;
    const isOwn =
      command === 'deploy' ||
      command === 'deployWithBackup' ||
      command === 'hotfix' ||
      command === 'rollback' ||
      command === 'remove';
    this.start(command, file.stack, async () => (isOwn ? this[command](file) : volumeCommands[command](file)));
  }

  /** When all commands have ended, deploys a file that works until that succeeds. */
  lookAfter(): void {
    if (this.running.size > 0) return;
    for (const file of this.files.filter(({ stack }) => !this.repaired.has(stack))) {
      this.start('repair', file.stack, async () => {
        await this.parts.volumeCommands.reunite(file);
        await this.release(file.renew(), { rollbackOnFailure: false, isDetached: false });
        this.repaired.add(file.stack);
      });
    }
  }

  private start(command: string, stack: string, run: () => Promise<unknown>): void {
    const { mark, findings } = this.parts;
    const entry = { command };
    this.running.add(entry);
    mark(`user-${command}`, stack);
    void run()
      .catch((error: unknown) => {
        if ([RpcError, DeployError, GivenUp].some((kind) => error instanceof kind)) {
          mark('refused', `${command} ${stack}: ${messageOf(error)}`);
        } else findings.report('harness', `${command} of ${stack} threw ${(error as Error).stack}`);
      })
      .finally(() => this.running.delete(entry));
  }

  private async setUpBackups(): Promise<void> {
    const { api } = this.parts;
    this.count += 1;
    const name = `password${this.count}`;
    await api.Control.createSecret({ spec: { annotations: { name, labels: {} }, data: btoa('a password') } }, READ);
    await api.Backups.updateBackupSettings({ repository: 's3:host/bucket', passwordSecret: name }, READ);
  }

  private deployWithBackup(file: StackFile): Promise<void> {
    return this.deploy(file, true);
  }

  private deploy(file: StackFile, takesBackup = false): Promise<void> {
    const { random, mark } = this.parts;
    const { edit, request } = file.edit();
    mark(`edit-${edit}`, file.stack);
    return this.release(request, {
      rollbackOnFailure: random.chance(0.6),
      isDetached: random.chance(0.2),
      takesBackup,
    });
  }

  private async release(
    request: StackRequest,
    { rollbackOnFailure, isDetached, takesBackup }: ReleaseOptions,
  ): Promise<void> {
    const { api, clock, checker } = this.parts;
    const endsAtMs = clock.monotonicMs() + WAIT_MS_MAX;
    this.count += 1;
    const token = `deploy${this.count}`;
    checker.deploying(token, request);
    await deployStack(api.Control, request, {
      onStep: () => undefined,
      ...(takesBackup && { beforeChange: () => this.awaitBackup(request.stack, token) }),
      ...(!isDetached && { wait: (_applied, release) => this.awaitVerdict(release) }),
      revision: {
        ...{ stacks: api.Stacks, token, file: {}, rollbackOnFailure, timeoutMs: TIMEOUT_MS },
        sleep: (durationMs, signal) => clock.sleep(durationMs, signal),
        onBusy: () => {
          if (clock.monotonicMs() > endsAtMs || this.parts.random.chance(0.02)) throw new GivenUp('the stack is busy');
        },
      },
    });
  }

  private async awaitBackup(stack: string, deployToken: string): Promise<void> {
    const { api, clock, view } = this.parts;
    const { operation, busyWith } = await api.StackBackups.backUpStack({ stack, deployToken, allowEmpty: false }, READ);
    if (busyWith !== undefined) throw new GivenUp('a volume is busy');
    if (operation === undefined) return;
    const pin = (): VolumePin | undefined => view().get('pin', operation.volumes[0] ?? '');
    while (pin()?.operation?.stack?.id === operation.id) await clock.sleep(POLL_MS, NEVER);
    const ended = pin()?.history?.items.find((one) => one.stack?.id === operation.id);
    if (ended?.state !== 'succeeded') throw new GivenUp('its backup did not succeed');
  }

  /** Rejects unless the release succeeds. A deploy that changes nothing has none, and its user stops waiting. */
  private async awaitVerdict(release: StackRevision | undefined): Promise<void> {
    const { api, clock } = this.parts;
    const endsAtMs = clock.monotonicMs() + WAIT_MS_MAX;
    while (release !== undefined && clock.monotonicMs() < endsAtMs) {
      await clock.sleep(POLL_MS, NEVER);
      const listed = await api.Stacks.listRevisions({ stack: release.stack }, READ).catch(() => undefined);
      if (listed === undefined) continue;
      const { state = 'removed' } = listed.revisions.find(({ number }) => number === release.number) ?? {};
      if (state === 'succeeded') return;
      if (state !== 'applying' && state !== 'converging') throw new GivenUp(`its revision is ${state}`);
    }
    throw new GivenUp('there is no verdict');
  }

  /** "service update --image" */
  private async hotfix({ stack }: StackFile): Promise<void> {
    const { api, random, view } = this.parts;
    const { id } = random.pick(
      view()
        .list('service')
        .filter((service) => stackOf(service) === stack && !isMigration(service.spec.task.container.image)),
    );
    const { spec, meta } = (await api.Control.getService({ reference: id }, READ)).service;
    this.count += 1;
    const task = { ...spec.task, container: { ...spec.task.container, image: `hotfix:${this.count}` } };
    await api.Control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: { ...spec, task } }, READ);
  }

  private rollback({ stack }: StackFile): Promise<unknown> {
    return this.parts.api.Stacks.rollBackStack({ stack, timeoutMs: TIMEOUT_MS }, READ);
  }

  private async remove({ stack }: StackFile): Promise<void> {
    const { api, clock, checker } = this.parts;
    const removed = checker.removing(stack);
    await removeStacks(api.Control, [stack], {
      stacks: api.Stacks,
      onStep: () => undefined,
      clock: { monotonicMs: () => clock.monotonicMs(), sleep: (durationMs) => clock.sleep(durationMs, NEVER) },
      hasContainer: async (nodeId, id) => {
        const machine = machineIn(this.parts, nodeId);
        return machine?.isInTouchSince(this.parts.nowMs()) === true && machine.engine.truth.statusOf(id) !== 'absent';
      },
    });
    removed();
  }
}
