import { messageOf, type SeededRandom } from '@skep/base';
import { DeployError, removeStacks } from '@skep/deploy';
import { READ } from '@skep/deploy/control';
import { type Clock, RpcError } from '@skep/ports';
import { machineIn, newestIn, type PlaneTruth, servicesIn } from './plane-truth.ts';
import type { ReleaseChecker } from './release-checker.ts';
import { GivenUp, type ReleaseCommands } from './release-commands.ts';
import type { ApiClient } from './sim-api.ts';
import { ApplicationFile, SiteFile, StackFile } from './stack-files.ts';
import type { VolumeCommands } from './volume-commands.ts';

const COMMANDS = {
  stacks: [
    ...(['deploy', 'deploy', 'deploy', 'deploy', 'deploy', 'hotfix', 'hotfix', 'rollback', 'remove'] as const),
    ...(['move', 'move', 'move', 'backup', 'backup', 'backup', 'restore', 'restore', 'restore', 'restore'] as const),
    ...(['cancel', 'cancelOperation', 'verify', 'undo'] as const),
  ],
  restores: [
    ...(['backup', 'backup', 'restore', 'restore', 'restore', 'undo', 'undo', 'verify', 'verify', 'verify'] as const),
    ...(['damage', 'emptySpool', 'emptySpool', 'move', 'hotfix'] as const),
  ],
  applications: [
    ...(['deployWithBackup', 'deployWithBackup', 'backUpStack', 'hotfix', 'move', 'rollBackWithData'] as const),
    ...(['restoreStack', 'restoreStack', 'restoreStack', 'undoStackRestore', 'undoStackRestore', 'cancel'] as const),
  ],
  operations: [
    ...(['deploy', 'deploy', 'deploy', 'deployWithBackup', 'deployAsLimitedUser', 'rollback', 'hotfix'] as const),
    ...(['upgrade', 'upgrade', 'upgrade', 'upgrade', 'upgrade', 'upgrade', 'upgrade', 'upgrade'] as const),
    ...(['restoreStack', 'backUpStack', 'rollBackWithData', 'cancelOperation', 'reopen'] as const),
  ],
} as const;
type Command = (typeof COMMANDS)[keyof typeof COMMANDS][number];

const FILES = { stacks: StackFile, restores: StackFile, applications: ApplicationFile, operations: SiteFile };
/** The chance that a user does not wait for the operation or command in progress. */
const IMPATIENCE_CHANCES = { stacks: 1, restores: 1, applications: 0.05, operations: 0.02 };
/** Only a stack that works can be upgraded, and only open routes can close, so its user soon sees to both. */
const REMEDY_CHANCE = 0.6;
const DEPLOYS_AT_ONCE_MAX = 3;
const NEVER = new AbortController().signal;

export interface StackUsersDependencies extends PlaneTruth {
  readonly api: ApiClient;
  readonly random: SeededRandom;
  readonly clock: Clock;
  readonly checker: ReleaseChecker;
  readonly releaseCommands: ReleaseCommands;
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
    const { random, view, releaseCommands, volumeCommands } = this.parts;
    if (this.files.length === 0) {
      const stacks = scenario === 'stacks' ? random.pick([['shop'], ['shop'], ['shop', 'wiki']]) : ['shop'];
      const isLarge = (): boolean => scenario === 'restores' || (scenario === 'stacks' && random.chance(0.3));
      this.files = stacks.map((stack) => new FILES[scenario](stack, random, isLarge()));
    }
    const isSettingUp = [...this.running].some(({ command }) => command === 'set-up');
    if (view().cluster()?.backups === undefined && !isSettingUp) this.start('set-up', '', () => this.setUpBackups());
    const file = random.pick(this.files);
    const isBusy = view().get('pin', file.volume)?.operation !== undefined;
    if (scenario === 'restores' && isBusy) return;
    const isOperating = isBusy || this.running.size > 0 || view().get('upgrade', file.stack)?.running !== undefined;
    if (isOperating && !random.chance(IMPATIENCE_CHANCES[scenario])) return;
    const isDeployed = servicesIn(this.parts, file.stack).length > 0;
    const remedy = scenario === 'operations' && random.chance(REMEDY_CHANCE) ? this.findRemedy(file) : undefined;
    const command = isDeployed ? (remedy ?? random.pick<Command>(COMMANDS[scenario])) : 'deploy';
    const deployCount = [...this.running].filter((one) => one.command === 'deploy').length;
    if (command === 'deploy' && deployCount >= DEPLOYS_AT_ONCE_MAX) return;
    this.start(command, file.stack, async () => {
      if (command === 'remove') return this.remove(file);
      return isIn(releaseCommands, command) ? releaseCommands[command](file) : volumeCommands[command](file);
    });
  }

  /** When all commands have ended, deploys a file that works until that succeeds. */
  lookAfter(): void {
    if (this.running.size > 0) return;
    for (const file of this.files.filter(({ stack }) => !this.repaired.has(stack))) {
      this.start('repair', file.stack, async () => {
        await this.parts.volumeCommands.reunite(file);
        await this.parts.releaseCommands.repair(file);
        this.repaired.add(file.stack);
      });
    }
  }

  cancel(stack: string): void {
    this.start('cancelOperation', stack, () => this.parts.releaseCommands.cancelOperation({ stack }));
  }

  private findRemedy({ stack }: StackFile): 'reopen' | 'repair' | undefined {
    if (this.parts.view().get('maintenance', stack) !== undefined) return 'reopen';
    return newestIn(this.parts, stack)?.state === 'succeeded' ? undefined : 'repair';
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

  private async remove({ stack }: StackFile): Promise<void> {
    const { api, clock, checker } = this.parts;
    const remove = (): Promise<unknown> =>
      removeStacks(api.Control, [stack], {
        stacks: api.Stacks,
        onStep: () => undefined,
        clock: { monotonicMs: () => clock.monotonicMs(), sleep: (durationMs) => clock.sleep(durationMs, NEVER) },
        hasContainer: async (nodeId, id) => {
          const machine = machineIn(this.parts, nodeId);
          return machine?.isInTouchSince(this.parts.nowMs()) === true && machine.engine.truth.statusOf(id) !== 'absent';
        },
      });
    await checker.removing(stack, remove);
  }
}

function isIn<T extends object>(commands: T, name: PropertyKey): name is keyof T {
  return name in commands;
}
