import { computeChangeDenial, hasRole, type Principal } from '@skep/access';
import { type ServiceSpec, services } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { type CallContext, RpcError, type StreamOutput } from '@skep/ports';
import type { AccessGuard } from '../access.ts';
import { type AuditLog, outcomeOf } from '../../audit/audit-log.ts';
import { deny, isNotLeader, toRpcError } from '../base/errors.ts';
import type { ReviewedContext, WriteReview } from '../base/store-access.ts';
import { type AnyHandler, type ForwardingOptions, LeaderRouter, type NamedMethod } from '../forwarding.ts';
import { requestDenial } from './request-denial.ts';
import { targetOf } from './request-target.ts';
import { RESPONSE_FILTERS, Sight } from './response-filters.ts';

export interface PipelineDependencies extends ForwardingOptions {
  readonly guard: Pick<AccessGuard, 'authorise' | 'principalOf' | 'onRightsChanged'>;
  readonly audit: Pick<AuditLog, 'record' | 'prepare'>;
  /** Why the caller may not mount the existing volumes of a spec, which only the engines know. */
  readonly volumeDenial: (principal: Principal, spec: ServiceSpec, signal: AbortSignal) => Promise<string | undefined>;
}

interface OpenStream {
  readonly context: CallContext;
  readonly reauthorise: () => Promise<void>;
}

type Filters = Readonly<Record<string, Record<string, (response: unknown, sight: Sight) => unknown> | undefined>>;

/**
 * The stages of every operator call: authenticate, route, authorise, run, audit, and filter the answer. The last four
 * happen on the manager where the call runs, so a forwarded call is judged by the leader's state and recorded once.
 */
export class Pipeline {
  private readonly dependencies: PipelineDependencies;
  private readonly router: LeaderRouter;
  private readonly streams = new Set<OpenStream>();

  constructor(dependencies: PipelineDependencies) {
    this.dependencies = dependencies;
    this.router = new LeaderRouter(dependencies);
    dependencies.guard.onRightsChanged(async (isAffected) => {
      const affected = [...this.streams].filter(({ context }) => isAffected(context));
      await Promise.all(affected.map(({ reauthorise }) => reauthorise()));
    });
  }

  wrap(method: NamedMethod, useCase: AnyHandler): AnyHandler {
    const isStream = services[method.service]?.[method.name]?.responseStream === true;
    const run = this.audited(method, this.filtered(method, useCase), isStream);
    const routed = method.runs === 'here' ? run : this.router[isStream ? 'stream' : 'unary'](method, run);
    return this.authenticated(method, isStream ? this.revocable(method, routed) : routed);
  }

  private authenticated({ service, name }: NamedMethod, run: AnyHandler): AnyHandler {
    const authorise = this.dependencies.guard.authorise(service);
    return async (request, context, out) => {
      try {
        const decision = authorise(context.caller, name, context);
        if (decision !== undefined) {
          await decision;
          // Handlers listen for the abort event, and would miss one that came during the wait.
          context.signal.throwIfAborted();
        }
        return await run(request, context, out);
      } catch (error) {
        throw toRpcError(error) ?? error;
      }
    };
  }

  /** Ends a stream as soon as its caller is removed or its rights change. */
  private revocable({ service, name }: NamedMethod, run: AnyHandler): AnyHandler {
    const { guard } = this.dependencies;
    const authorise = guard.authorise(service);
    return async (request, context, out) => {
      const principal = guard.principalOf(context);
      const revoked = new AbortController();
      const refusal = Promise.withResolvers<never>();
      const reauthorise = async (): Promise<void> => {
        try {
          await authorise(context.caller, name, context);
          if (deepEqual(guard.principalOf(context), principal)) return;
          throw new RpcError('permission-denied', `The rights of ${principal.name} have changed. Try again.`);
        } catch (error) {
          refusal.reject(error);
          revoked.abort(error);
        }
      };
      const stream = { context, reauthorise };
      this.streams.add(stream);
      try {
        const signal = AbortSignal.any([context.signal, revoked.signal]);
        return await Promise.race([refusal.promise, run(request, { ...context, signal }, out)]);
      } finally {
        this.streams.delete(stream);
      }
    };
  }

  /** Authorises the request and each change that it leads to. Records every denial, and every audited method. */
  private audited(method: NamedMethod, run: AnyHandler, isStream: boolean): AnyHandler {
    const { store, guard, audit } = this.dependencies;
    return async (request, context, out) => {
      const { caller } = context;
      const isAudited = (method.isAudited ?? method.effect === 'write') && caller.kind !== 'internal';
      const entry = {
        action: method.name,
        objectKind: method.object,
        objectName: targetOf(store.view, method, request).name,
      };
      const state = { isRecorded: !isAudited, reason: '' };
      const recordSuccess = (): void => {
        if (!state.isRecorded) audit.record(context, { ...entry, outcome: 'succeeded', reason: state.reason });
        state.isRecorded = true;
      };
      const review: WriteReview = {
        authorise: (view, change) => deny(computeChangeDenial(view, guard.principalOf(context), change)),
        noteUnchanged: () => (state.reason = 'nothing changed'),
        prepareRecord: () => {
          if (state.isRecorded) return undefined;
          const record = audit.prepare(context, { ...entry, outcome: 'succeeded' });
          const confirm = (): void => {
            state.isRecorded = true;
            record.confirm();
          };
          return { actions: record.actions, confirm };
        },
      };
      try {
        deny(requestDenial(store.view, { caller, principal: guard.principalOf(context), method, request }));
        if (caller.kind === 'user' && (method.name === 'createService' || method.name === 'updateService')) {
          const { spec } = request as { readonly spec: ServiceSpec };
          deny(await this.dependencies.volumeDenial(guard.principalOf(context), spec, context.signal));
        }
        // A stream can last for days, and its manager may not outlive it.
        if (isStream) recordSuccess();
        const reviewed: ReviewedContext = { ...context, review };
        const response = await run(request, reviewed, out);
        recordSuccess();
        return response;
      } catch (error) {
        const result = outcomeOf(toRpcError(error));
        // A call that reached a former leader is repeated, and recorded then.
        const isFinal = !state.isRecorded && !isNotLeader(error);
        if (isFinal || result.outcome === 'denied') audit.record(context, { ...entry, ...result });
        throw error;
      }
    };
  }

  /** The caller's rights are looked up again after the read, which may have applied its removal. */
  private filtered({ service, name, effect }: NamedMethod, run: AnyHandler): AnyHandler {
    if (effect === 'write') return run;
    const { store, guard } = this.dependencies;
    const filter = (RESPONSE_FILTERS as Filters)[service]?.[name];
    return async (request, context, out) => {
      if (context.caller.kind !== 'user' && context.caller.kind !== 'task') return run(request, context, out);
      const present = (response: unknown): unknown => {
        const principal = guard.principalOf(context);
        if (filter === undefined || hasRole(principal, 'admin')) return response;
        return filter(response, new Sight(store.view, principal));
      };
      if (out === undefined) return present(await run(request, context));
      const filteredOut: StreamOutput<unknown> = { write: async (message) => out.write(present(message)) };
      return run(request, context, filteredOut);
    };
  }
}
