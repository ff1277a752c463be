import type { SeededRandom } from '@skep/base';
import type { Operation, SubmitDeployRequest } from '@skep/contracts';
import { type DeployOptions, deployStack, type StackRequest, type Stacks } from '@skep/deploy';
import { READ } from '@skep/deploy/control';
import type { Clock } from '@skep/ports';
import { FOREIGN_SERVICE } from './limited-user.ts';
import { type PlaneTruth, servicesIn } from './plane-truth.ts';
import type { ReleaseChecker } from './release-checker.ts';
import type { ApiClient } from './sim-api.ts';
import { isMigration } from './sim-image.ts';
import type { SimRegistry } from './sim-registry.ts';
import type { StackFile } from './stack-files.ts';

/** Half of the default, so that a deploy and its rollback can time out within a run. */
const TIMEOUT_MS = 60_000;
const POLL_MS = 1_000;
const WAIT_MS_MAX = 600_000;
/** The longest one takes a renewal of the client's turn. */
const UPLOADS_MS = [0, 0, 500, 2_000, 7_000];
const DEATHS = ['preparing', 'submitted', 'submitted'] as const;
const DEATH_CHANCE = 0.15;
const NEVER = new AbortController().signal;

interface ReleaseOptions extends Pick<DeployOptions, 'onFailure' | 'takesBackup' | 'isAwaited'> {
  readonly api: ApiClient;
}

/** An expected way for a command to fail, which is no finding. */
export class GivenUp extends Error {}

interface Dependencies extends PlaneTruth {
  readonly api: ApiClient;
  readonly limitedApi: ApiClient;
  readonly random: SeededRandom;
  readonly clock: Clock;
  readonly registry: SimRegistry;
  readonly checker: ReleaseChecker;
}

/** What users do with the services of a stack. */
export class ReleaseCommands {
  private readonly parts: Dependencies;
  private count = 0;

  constructor(parts: Dependencies) {
    this.parts = parts;
  }

  deploy(file: StackFile, takesBackup = false, api = this.parts.api): Promise<void> {
    const { random, mark } = this.parts;
    const { edit, request } = file.edit();
    mark(`edit-${edit}`, file.stack);
    const uploadMs = random.pick(UPLOADS_MS);
    const prepare = uploadMs === 0 ? undefined : (): Promise<void> => this.parts.clock.sleep(uploadMs, NEVER);
    const Stacks = random.chance(DEATH_CHANCE) ? this.dying(api.Stacks, random.pick(DEATHS)) : api.Stacks;
    return this.release(
      { ...request, prepare },
      {
        api: { ...api, Stacks },
        onFailure: file.declaresWayBack ? undefined : random.pick(['rollback', 'rollback', 'none'] as const),
        isAwaited: random.chance(0.8),
        takesBackup,
      },
    );
  }

  deployWithBackup(file: StackFile): Promise<void> {
    return this.deploy(file, true);
  }

  /** At times the client submits more than its dry run has checked, so that only the leader can refuse that. */
  deployAsLimitedUser(file: StackFile): Promise<void> {
    const { limitedApi, random, mark } = this.parts;
    const excess = random.pick([undefined, withCapability, withForeignRemoval]);
    const submitDeploy: Stacks['submitDeploy'] = (request, options) => {
      if (excess !== undefined) mark('rights-exceeded', `${file.stack} ${excess.name}`);
      return limitedApi.Stacks.submitDeploy(excess?.(request) ?? request, options);
    };
    return this.deploy(file, random.chance(0.3), { ...limitedApi, Stacks: { ...limitedApi.Stacks, submitDeploy } });
  }

  /** Deploys a file that works. Rejects unless that succeeds. */
  repair(file: StackFile): Promise<void> {
    return this.release(file.renew(), { api: this.parts.api, onFailure: 'none', isAwaited: true });
  }

  async upgrade({ stack }: StackFile): Promise<void> {
    const { api, random, registry } = this.parts;
    registry.publish(random.pick([undefined, 'web', 'migrate']));
    const choice = random.pick(['as-declared', 'as-declared', 'restore', 'no-backup']);
    const flags = { restoreOnFailure: choice === 'restore', withoutBackup: choice === 'no-backup' };
    const request = { stack, services: [], plannedImages: [], timeoutMs: TIMEOUT_MS, validateOnly: false, ...flags };
    const { upgrade } = await api.Upgrades.upgradeStack(request, READ);
    if (upgrade !== undefined) await this.follow(stack, upgrade);
  }

  rollback({ stack }: StackFile): Promise<unknown> {
    return this.parts.api.Stacks.rollBackStack({ stack, timeoutMs: TIMEOUT_MS }, READ);
  }

  cancelOperation({ stack }: Pick<StackFile, 'stack'>): Promise<unknown> {
    return this.parts.api.Stacks.cancelOperation({ stack }, READ);
  }

  /** "stack maintenance off" */
  reopen({ stack }: StackFile): Promise<unknown> {
    return this.parts.api.Stacks.setMaintenance({ stack }, READ);
  }

  /** "service update --image" */
  async hotfix({ stack }: StackFile): Promise<void> {
    const { api, random } = this.parts;
    const { id } = random.pick(
      servicesIn(this.parts, stack).filter(({ spec }) => !isMigration(spec.task.container.image)),
    );
    const { spec, meta } = (await api.Control.getService({ reference: id }, READ)).service;
    this.count += 1;
    const task = { ...spec.task, container: { ...spec.task.container, image: `hotfix:${this.count}` } };
    await api.Control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: { ...spec, task } }, READ);
  }

  private async release(request: StackRequest, { api, ...options }: ReleaseOptions): Promise<void> {
    const { clock, random, checker } = this.parts;
    const endsAtMs = clock.monotonicMs() + WAIT_MS_MAX;
    this.count += 1;
    const token = `deploy${this.count}`;
    checker.deploying(token, request);
    const { operation } = await deployStack(api.Control, request, {
      ...options,
      stacks: api.Stacks,
      token,
      file: {},
      timeoutMs: TIMEOUT_MS,
      onStep: () => undefined,
      sleep: (durationMs, signal) => clock.sleep(durationMs, signal),
      onBusy: () => {
        if (clock.monotonicMs() > endsAtMs || random.chance(0.02)) throw new GivenUp('the stack is busy');
      },
    });
    if (options.isAwaited) await this.follow(request.stack, operation);
  }

  /** Rejects unless the operation succeeds. */
  private async follow(stack: string, { id }: Pick<Operation, 'id'>): Promise<void> {
    const { api, clock } = this.parts;
    const endsAtMs = clock.monotonicMs() + WAIT_MS_MAX;
    while (clock.monotonicMs() < endsAtMs) {
      await clock.sleep(POLL_MS, NEVER);
      const answer = await api.Stacks.getOperation({ stack, id }, READ).catch(() => undefined);
      if (answer === undefined) continue;
      const { outcome, summary } = answer.operation ?? { outcome: 'forgotten', summary: '' };
      if (outcome === 'succeeded') return;
      if (outcome !== undefined) throw new GivenUp(`its operation is ${outcome}. ${summary}`);
    }
    throw new GivenUp('there is no verdict');
  }

  /** The calls of a client that dies just before or after it submits. The leader hears no more of it. */
  private dying(stacks: ApiClient['Stacks'], moment: (typeof DEATHS)[number]): ApiClient['Stacks'] {
    let isDead = false;
    return {
      ...stacks,
      advanceDeploy: async (request, options) => {
        if (isDead) throw new GivenUp('its client has died');
        return await stacks.advanceDeploy(request, options);
      },
      submitDeploy: async (request, options) => {
        isDead = true;
        if (moment === 'submitted') await stacks.submitDeploy(request, options);
        this.parts.mark(`client-died-${moment}`, request.stack);
        throw new GivenUp('its client has died');
      },
    };
  }
}

/** The last service gets a capability, so the others have been written when that is refused. */
function withCapability(request: SubmitDeployRequest): SubmitDeployRequest {
  const changes = request.changes.map((change, at) => {
    if (at < request.changes.length - 1) return change;
    const { spec } = change;
    const container = { ...spec.task.container, capabilityAdd: ['CAP_SYS_ADMIN'] };
    return { ...change, spec: { ...spec, task: { ...spec.task, container } } };
  });
  return { ...request, changes };
}

function withForeignRemoval(request: SubmitDeployRequest): SubmitDeployRequest {
  return { ...request, removals: [...request.removals, { reference: FOREIGN_SERVICE }] };
}
