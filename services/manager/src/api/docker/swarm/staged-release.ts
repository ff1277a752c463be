// The stock CLI sends a stack's services one at a time. If it failed halfway through a rename, a client would be left
// without its database. So each service is only checked when it arrives, and all are written together as one release.
import { randomUUID } from 'node:crypto';
import { messageOf } from '@skep/base';
import type { HypotheticalChange, RegistryCredentials, Service, ServiceSpec } from '@skep/contracts';
import { DeployLease, type LeaseOptions } from '@skep/deploy';
import { DockerError } from '@skep/docker-api';
import { deployedWithOf, routeNameOf, routesOf } from '@skep/objects';
import { toReleasedService, whyRemovedFirst } from '@skep/orchestration';
import { type CallContext, isTransient } from '@skep/ports';
import { withDeadline } from '../../engine-operations/operation-call.ts';
import type { DockerCall } from '../docker-call.ts';
import { hasCode } from './errors.ts';

/** For another deploy to end, and for this one to make progress. The default of "swarmctl stack deploy --timeout". */
const TIMEOUT_MS = 2 * 60_000;
/** Enough to outlast an election. */
const WRITE_DEADLINE_MS = 20_000;
const RETRY_MS = 250;

export interface StagedWrite {
  readonly spec: ServiceSpec;
  readonly registryCredentials?: RegistryCredentials;
  /** Undefined for a new service. */
  readonly current: ServiceSpec | undefined;
}

type Caller = Pick<DockerCall, 'api' | 'context' | 'process'>;

/** One "docker stack deploy" that prunes services. It holds the stack's lease until `commit` or `discard`. */
export class StagedRelease {
  readonly stack: string;
  private readonly caller: Caller;
  private readonly lease: DeployLease;
  private leaving: readonly Service[] = [];
  private readonly writes: StagedWrite[] = [];
  /** The results of the first of `writes`. */
  private readonly written: Service[] = [];
  private failure: string | undefined;

  private constructor(caller: Caller, stack: string, lease: DeployLease) {
    this.caller = caller;
    this.stack = stack;
    this.lease = lease;
  }

  /** Waits for the stack's turn. Throws DockerError or RpcError. */
  static async begin({ api, context, process }: Caller, stack: string): Promise<StagedRelease> {
    const caller = { api, context, process };
    const { clock } = process;
    const endMs = clock.monotonicMs() + TIMEOUT_MS;
    const stacks: LeaseOptions['stacks'] = {
      beginDeploy: (request) => detached(caller, (own) => api.Stacks.beginDeploy(request, own)),
      advanceDeploy: (request) => detached(caller, (own) => api.Stacks.advanceDeploy(request, own)),
    };
    const lease = await DeployLease.take(stack, {
      ...{ stacks, token: randomUUID(), rollbackOnFailure: false, timeoutMs: TIMEOUT_MS },
      sleep: (durationMs, signal) => clock.sleep(durationMs, signal),
      onBusy: () => {
        if (clock.monotonicMs() < endMs && !context.signal.aborted) return;
        throw new DockerError(
          409,
          `Another deploy or a migration of ${stack} is running. Try again when it has ended.`,
        );
      },
    });
    return new StagedRelease(caller, stack, lease);
  }

  /** Marks a pruned service, which keeps running. One that has never started is removed. */
  async retire(service: Service, context: CallContext): Promise<void> {
    const removal = this.caller.api.Control.removeService({ reference: service.id, retire: true }, context);
    if ((await removal.catch(unlessMissing))?.retiring === true) this.leaving = [...this.leaving, service];
  }

  /** Has a node get the image, and checks the write in a dry run. Returns warnings. Throws DockerError or RpcError. */
  async stage(write: StagedWrite, context: CallContext): Promise<readonly string[]> {
    const { api } = this.caller;
    if (this.failure !== undefined) throw new DockerError(409, this.failure);
    const { current, ...sent } = write;
    const changes: readonly HypotheticalChange[] = [
      ...this.leaving.map(({ id }) => ({ kind: 'service-removal', reference: id }) as const),
      ...[...this.writes, write].map(({ spec }) => ({ kind: 'service', spec, retry: 'if-unchanged' }) as const),
    ];
    if (current?.task.container.image !== sent.spec.task.container.image || this.displacedBy(write).length > 0) {
      await api.Stacks.prepareImage({ stack: this.stack, ...sent }, context).catch((cause: unknown) => {
        if (!hasCode(cause, 'failed-precondition')) throw cause;
        const outcome =
          this.written.length === 0
            ? 'No service was created or updated, and the pruned ones, except jobs, keep running.'
            : 'Some services were already changed. "swarmctl stack rollback" undoes that.';
        throw new DockerError(409, `${messageOf(cause)} ${outcome}`, { cause });
      });
    }
    const plan = await api.Control.planChanges({ changes, validateOnly: true }, context);
    this.lease.mustHold();
    this.writes.push(write);
    return plan.services.filter(({ name }) => name === sent.spec.annotations.name).flatMap((one) => one.warning ?? []);
  }

  /** The pruned services keep their mark, so "status" names them. */
  discard(): Promise<void> {
    return this.written.length === 0 ? this.lease.end('unchanged') : this.lease.end('failed', 'The command failed.');
  }

  /** Writes the services that are staged so far. */
  flush(): Promise<void> {
    return this.recordingFailure(async () => {
      for (const write of this.writes.slice(this.written.length)) {
        this.lease.mustHold();
        for (const service of this.displacedBy(write)) await this.remove(service);
        this.written.push(await this.repeated((context) => this.write(write, context)));
      }
    });
  }

  async commit(): Promise<void> {
    await this.flush();
    await this.recordingFailure(async () => {
      const { written } = this;
      const served = new Set(written.flatMap(({ spec }) => routesOf(spec).map(routeNameOf)));
      const handsOver = this.leaving.some(({ spec }) => routesOf(spec).some((route) => served.has(routeNameOf(route))));
      // Otherwise they serve until the release has succeeded, and the leader removes them.
      if (!handsOver) for (const service of this.leaving) await this.remove(service);
      await this.lease.markApplied({ items: written.map(toReleasedService), prunes: true });
      await this.lease.end('detached');
    });
  }

  /** Never throws: the client may have gone, so a failure is recorded as that of the release. */
  private async recordingFailure(work: () => Promise<void>): Promise<void> {
    try {
      if (this.failure === undefined) await work();
    } catch (error) {
      this.failure = messageOf(error);
      this.caller.process.logger.warn('staged-release-failed', { stack: this.stack, error: this.failure });
      await this.lease.end('failed', this.failure);
    }
  }

  private displacedBy(write: StagedWrite): readonly Service[] {
    return this.leaving.filter((service) => whyRemovedFirst(service, [write]) !== undefined);
  }

  private async write({ current: _, ...sent }: StagedWrite, context: CallContext): Promise<Service> {
    const { Control } = this.caller.api;
    const specs = this.writes.map(({ spec }) => spec);
    const request = { ...sent, ...deployedWithOf(sent.spec, specs) };
    const found = await Control.getService({ reference: sent.spec.annotations.name }, context).catch(unlessMissing);
    if (found === undefined) return (await Control.createService(request, context)).service;
    const { id: serviceId, meta } = found.service;
    const update = { ...request, serviceId, versionIndex: meta.versionIndex, clearFinishedUpdate: true };
    return (await Control.updateService({ ...update, retry: 'if-unchanged' }, context)).service;
  }

  /** Somebody may have removed the service meanwhile, or taken it back into the stack. */
  private async remove({ id: reference }: Service): Promise<void> {
    const { Control } = this.caller.api;
    await this.repeated(async (context) => {
      const { service } = await Control.getService({ reference }, context);
      if (service.retiring === true) await Control.removeService({ reference }, context);
    }).catch(unlessMissing);
    this.leaving = this.leaving.filter(({ id }) => id !== reference);
  }

  /** Repeats a step after an election or a conflict. Each step reads before it writes, so that is safe. */
  private repeated<T>(step: (context: CallContext) => Promise<T>): Promise<T> {
    return detached(this.caller, async (context) => {
      for (;;) {
        try {
          return await step(context);
        } catch (error) {
          const mayPass = isTransient(error) || hasCode(error, 'unknown') || hasCode(error, 'aborted');
          if (!mayPass || context.signal.aborted) throw error;
          await this.caller.process.clock.sleep(RETRY_MS, context.signal);
        }
      }
    });
  }
}

/** Runs with the caller's rights, also after their request has ended. */
function detached<T>(caller: Caller, work: (context: CallContext) => Promise<T>): Promise<T> {
  return withDeadline(caller, WRITE_DEADLINE_MS, (signal) => work({ ...caller.context, signal }));
}

function unlessMissing(error: unknown): undefined {
  if (!hasCode(error, 'not-found')) throw error;
}
