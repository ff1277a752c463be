import { type CallContext, type Clock, RpcError, type StreamOutput, type UnaryCallOptions } from '@skep/ports';
import { type ReplicatedStore, ReplicationError } from '../../state/replicated-store.ts';
import { fromReplicationError, isNotLeader } from './base/errors.ts';
import { StoreAccess } from './base/store-access.ts';
import { LeaderWait } from './leader-wait.ts';
import type { OperatorMethod } from './methods.ts';

export interface ForwardingOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  /** A client of one of the leader's services; undefined when the leader's address is not known. */
  readonly leaderClient: (service: string) => object | undefined;
  /** Waits for a connection to the leader. Rejects with `notLeader` if it is replaced first. */
  readonly connectToLeader?: (signal: AbortSignal) => Promise<void>;
}

/** A method of the operator API, with its row. */
export interface NamedMethod extends OperatorMethod {
  readonly service: string;
  readonly name: string;
}

/** A handler of any method; `out` is present for a response stream. */
export type AnyHandler = (request: unknown, context: CallContext, out?: StreamOutput<unknown>) => Promise<unknown>;

type AnyCall = (request: unknown, options: Partial<UnaryCallOptions>) => unknown;

/** Runs calls on the leader: here when this manager leads, and otherwise by forwarding them once. */
export class LeaderRouter {
  private readonly options: ForwardingOptions;
  private readonly access: StoreAccess;
  private readonly waiting: LeaderWait;

  constructor(options: ForwardingOptions) {
    this.options = options;
    this.access = new StoreAccess(options.store, options.clock);
    this.waiting = new LeaderWait(options.store, options.clock);
  }

  /**
   * A call with one response. It waits for an election or a handover to end. Once sent, it is repeated only when the
   * answer says that the receiver was not the leader and did nothing.
   */
  unary(method: NamedMethod, run: AnyHandler): AnyHandler {
    const { clock } = this.options;
    return async (request, context) => {
      if (context.forwardedBy !== undefined) {
        this.mustLead();
        return run(request, context);
      }
      const endsAtMs = clock.monotonicMs() + this.access.deadlineMs(context);
      for (;;) {
        const leadership = await this.waiting.untilKnown(context);
        try {
          return await (leadership.role === 'leader' ? run(request, context) : this.forward(method, request, context));
        } catch (error) {
          if (!isNotLeader(error)) throw error;
          await this.waiting.untilHandedOver(leadership, context);
          if (context.signal.aborted || clock.monotonicMs() >= endsAtMs) throw error;
        }
      }
    };
  }

  /**
   * A call with a response stream, relayed message by message with back-pressure. Callers are not redirected, because
   * a client on the local socket has no certificate for another manager.
   */
  stream(method: NamedMethod, run: AnyHandler): AnyHandler {
    return async (request, context, out) => {
      if (context.forwardedBy !== undefined) this.mustLead();
      if (this.options.store.leadership().role !== 'leader') await this.connectForStream(context);
      if (this.options.store.leadership().role === 'leader') return run(request, context, out);
      const responses = this.callOf(method)(request, { signal: context.signal, forward: context });
      try {
        for await (const response of responses as AsyncIterable<unknown>) await out?.write(response);
        return undefined;
      } catch (error) {
        if (!(error instanceof RpcError && error.isUnanswered && error.code === 'unavailable')) throw error;
        throw new RpcError('unavailable', 'The leader was lost during the stream. Try again.', { cause: error });
      }
    };
  }

  /** If the leader is lost before anything was sent, the stream goes to its successor. */
  private async connectForStream(context: CallContext): Promise<void> {
    try {
      await this.options.connectToLeader?.(context.signal);
    } catch (error) {
      if (!isNotLeader(error)) throw error;
      await this.waiting.untilKnown(context);
      await this.options.connectToLeader?.(context.signal);
    }
    // Handlers listen for the abort event, and would miss one that came during the wait.
    context.signal.throwIfAborted();
  }

  /** The manager that forwarded a call waits for the new leader itself. */
  private mustLead(): void {
    if (this.options.store.leadership().role === 'leader') return;
    throw new RpcError('unavailable', 'This manager is not the leader. Try again.', { notLeader: true });
  }

  private async forward(method: NamedMethod, request: unknown, context: CallContext): Promise<unknown> {
    await this.options.connectToLeader?.(context.signal);
    const call = this.callOf(method);
    const deadlineMs = method.forwardDeadlineMs ?? this.access.deadlineMs(context);
    try {
      return await call(request, { deadlineMs, signal: context.signal, forward: context });
    } catch (error) {
      // "unavailable" tells the caller that nothing was done, but a leader that crashed may have committed the write.
      if (method.effect === 'read' || !(error instanceof RpcError) || !error.isInterrupted) throw error;
      throw fromReplicationError(new ReplicationError('outcome-unknown', error.message));
    }
  }

  private callOf({ service, name }: NamedMethod): AnyCall {
    const call = (this.options.leaderClient(service) as Readonly<Record<string, AnyCall>> | undefined)?.[name];
    if (call === undefined) throw this.waiting.noLeader();
    return call;
  }
}
