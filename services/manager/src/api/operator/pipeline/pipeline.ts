import { computeChangeDenial, type EngineVolume, hasRole, hideOtherNames, roleDenial } from '@skep/access';
import { services } from '@skep/contracts';
import { deepEqual, isLocalVolume } from '@skep/objects';
import { type CallContext, RpcError, type StreamOutput } from '@skep/ports';
import { awaitsMigration, untilMigrated } from '../../../state/migrations/migrate.ts';
import type { AuditLog } from '../../audit/audit-log.ts';
import type { AccessGuard } from '../access.ts';
import { deny, toRpcError } from '../base/errors.ts';
import type { ReviewedContext, WriteReview } from '../base/store-access.ts';
import { type AnyHandler, type ForwardingOptions, LeaderRouter, type NamedMethod } from '../forwarding.ts';
import { CallQuotas } from './call-quotas.ts';
import { CallRecord } from './call-record.ts';
import { targetOf } from './request-target.ts';
import type { Attempt } from './scopes.ts';

export interface PipelineDependencies extends ForwardingOptions {
  readonly guard: Pick<AccessGuard, 'authorise' | 'principalOf' | 'onRightsChanged'>;
  readonly audit: Pick<AuditLog, 'record' | 'prepare'>;
  /** An engine mounts an existing volume with the owner and options that it was created with, which no spec shows. */
  readonly listEngineVolumes: (signal: AbortSignal) => Promise<readonly EngineVolume[]>;
  /** The TCP ports in this manager's settings. */
  readonly ownPorts: readonly number[];
}

interface OpenStream {
  readonly context: CallContext;
  readonly reauthorise: () => Promise<void>;
}

/**
 * The stages of every operator call: authenticate, limit, route, authorise, run, audit, and filter the answer. The last
 * four happen on the manager where the call runs, so a forwarded call is judged by the leader and recorded once.
 */
export class Pipeline {
  private readonly dependencies: PipelineDependencies;
  private readonly router: LeaderRouter;
  private readonly quotas = new CallQuotas();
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
    const run = this.audited(method, this.filtered(method, useCase));
    const routed = method.runs === 'here' ? run : this.router[isStream ? 'stream' : 'unary'](method, run);
    const revocable = isStream ? this.revocable(method, routed) : routed;
    const quota = method.quota ?? (isStream ? 'streams' : 'calls');
    return this.authenticated(method, (request, context, out) =>
      this.quotas.hold(quota, this.dependencies.guard.principalOf(context), context.signal, () =>
        revocable(request, context, out),
      ),
    );
  }

  private authenticated({ service, name }: NamedMethod, run: AnyHandler): AnyHandler {
    const { store, guard } = this.dependencies;
    const authorise = guard.authorise(service);
    return async (request, context, out) => {
      try {
        const decision = authorise(context.caller, name, context);
        if (decision !== undefined) {
          await decision;
          // Handlers listen for the abort event, and would miss one that came during the wait.
          context.signal.throwIfAborted();
        }
        if (awaitsMigration(store.view) && name !== 'getManagerStatus') await untilMigrated(store, context.signal);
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
  private audited(method: NamedMethod, run: AnyHandler): AnyHandler {
    const { store, guard, audit } = this.dependencies;
    return async (request, context, out) => {
      const objectName = targetOf(store.view, method.object, request).name;
      const entry = { action: method.name, objectKind: method.object, objectName };
      const record = new CallRecord(audit, context, entry, method.isAudited && context.caller.kind !== 'internal');
      try {
        const principal = guard.principalOf(context);
        deny(requestDenial(method, { view: store.view, principal, kind: method.object }, request, context));
        const specs = hasRole(principal, 'admin') ? [] : (method.specsOf?.(request as never) ?? []);
        const hasVolumes = specs.some(({ task }) => task.container.mounts.some(isLocalVolume));
        const volumes = hasVolumes ? await this.dependencies.listEngineVolumes(context.signal) : [];
        const facts = { volumes, ownPorts: this.dependencies.ownPorts };
        const review: WriteReview = {
          principal: () => guard.principalOf(context),
          authorise: (view, change) => deny(computeChangeDenial(view, guard.principalOf(context), change, facts)),
          note: (text) => record.note(text),
          // A plan answers with its refusals instead of failing. A write that checks a plan fails with them.
          noteRefusal: (kind, name, error) => {
            if (method.effect === 'read') record.noteRefusal(kind, name, error);
          },
          prepareRecord: () => record.prepare(),
        };
        const reviewed: ReviewedContext = { ...context, review };
        const response = await run(request, reviewed, out && record.startingWith(out));
        record.succeed();
        return response;
      } catch (error) {
        record.fail(error);
        throw error;
      }
    };
  }

  /** The caller's rights are looked up again after the read, which may have applied its removal. */
  private filtered({ filter }: NamedMethod, run: AnyHandler): AnyHandler {
    const { store, guard } = this.dependencies;
    return async (request, context, out) => {
      if (context.caller.kind !== 'user' && context.caller.kind !== 'task') return run(request, context, out);
      const present = (response: unknown): unknown => {
        const principal = guard.principalOf(context);
        return hasRole(principal, 'admin') ? response : filter(response, { view: store.view, principal });
      };
      try {
        if (out === undefined) return present(await run(request, context));
        const filteredOut: StreamOutput<unknown> = { write: async (message) => out.write(present(message)) };
        return await run(request, context, filteredOut);
      } catch (error) {
        // A denial, or a name that is not found, only repeats what the caller has asked for.
        if (!(error instanceof RpcError) || error.code === 'permission-denied' || error.code === 'not-found')
          throw error;
        error.message = hideOtherNames(store.view, guard.principalOf(context), error.message);
        throw error;
      }
    };
  }
}

/** Why a call is denied by its method and the objects that it names; undefined when it may run. */
function requestDenial(
  { service, name, role, scope }: NamedMethod,
  attempt: Attempt,
  request: unknown,
  { caller }: CallContext,
): string | undefined {
  const rpc = `${service}.${name}`;
  if (role === 'internal') return caller.kind === 'internal' ? undefined : `Only managers may call ${rpc}.`;
  return roleDenial(attempt.principal, role, rpc) ?? scope(request as never, attempt);
}
