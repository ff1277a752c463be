import { Injectable } from '@nestjs/common';
import type { LeaseContainerRequest, ListContainersResponse, StandaloneContainer } from '@skep/contracts';
import { type CallContext, RpcError } from '@skep/ports';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';

/** A third of the lease. */
const RENEWAL_MS = 10_000;
/** Enough for the leader to ask the engine and wait for the data plane. */
const SETTLE_DEADLINE_MS = 10_000;

type Caller = Pick<DockerCall, 'internal'>;

/** The cluster's records of standalone containers, and the leases that operations hold on them. */
@Injectable()
export class StandaloneRecords {
  constructor(private readonly backend: Backend) {}

  /** From this manager's replica unless `fresh`, so that reading containers needs no quorum. */
  list({ internal }: Caller, { fresh } = { fresh: false }): Promise<ListContainersResponse> {
    return this.backend.api.Containers.listContainers({ stale: !fresh }, internal);
  }

  /** Undefined for a task's container, or one that was created directly on its engine. */
  async of(containerId: string, call: Caller, how?: { fresh: boolean }): Promise<StandaloneContainer | undefined> {
    return (await this.list(call, how)).containers.find((record) => record.containerId === containerId);
  }

  /** Reserves what an operation needs, runs it, and settles the record whatever the outcome. */
  async during<T>(
    record: StandaloneContainer | undefined,
    needs: Partial<Omit<LeaseContainerRequest, 'id'>>,
    call: Caller,
    operation: () => Promise<T>,
  ): Promise<T> {
    if (record === undefined) return operation();
    try {
      await this.lease({ id: record.id, ...needs }, call.internal);
      return await this.renewing(record, call, operation);
    } finally {
      await this.settle(record, call);
    }
  }

  /** Keeps a leased record leased while the operation runs. */
  async renewing<T>({ id }: StandaloneContainer, call: Caller, operation: () => Promise<T>): Promise<T> {
    const ended = new AbortController();
    const renew = async (): Promise<void> => {
      for (;;) {
        await this.backend.process.clock.sleep(RENEWAL_MS, ended.signal);
        if (ended.signal.aborted) return;
        await this.lease({ id }, this.detached(call)).catch((error: unknown) => this.noteFailure(id, error));
      }
    };
    const renewals = renew();
    try {
      return await operation();
    } finally {
      ended.abort();
      await renewals;
    }
  }

  /**
   * Brings the record up to date, also when the client has gone. A failure is only logged: the engine's answer stands,
   * and the leader reconciles the record later.
   */
  async settle(
    record: StandaloneContainer | undefined,
    call: Caller,
    containerId?: string,
  ): Promise<StandaloneContainer | undefined> {
    if (record === undefined) return undefined;
    const request = { id: record.id, ...(containerId === undefined ? {} : { containerId }) };
    try {
      return (await this.backend.api.Containers.settleContainer(request, this.detached(call))).container;
    } catch (error) {
      this.noteFailure(record.id, error);
      return undefined;
    }
  }

  private lease(request: Partial<LeaseContainerRequest> & { id: string }, context: CallContext): Promise<unknown> {
    return this.backend.api.Containers.leaseContainer({ start: false, addresses: [], ...request }, context);
  }

  private detached({ internal }: Caller): CallContext {
    const deadlineAtMs = this.backend.process.clock.wallTimeMs() + SETTLE_DEADLINE_MS;
    return { ...internal, deadlineAtMs, signal: AbortSignal.timeout(SETTLE_DEADLINE_MS) };
  }

  private noteFailure(recordId: string, error: unknown): void {
    const level = error instanceof RpcError ? 'warn' : 'error';
    this.backend.process.logger[level]('container-record-not-updated', { recordId, error });
  }
}
