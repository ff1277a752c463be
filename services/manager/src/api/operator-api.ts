import { mustExist } from '@skep/base';
import { services } from '@skep/contracts';
import type { Authorise, CallContext, RpcHandlers } from '@skep/ports';
import type { AccessGuard } from './access.ts';
import type { ControlDependencies } from './base/control-dependencies.ts';
import { toRpcError } from './base/errors.ts';
import { tunnelRequester } from './cluster/tunnels.ts';
import { type ContainerDependencies, createContainerHandlers } from './containers/container-handlers.ts';
import { createControlHandlers } from './control-handlers.ts';
import { type AnyHandler, type ForwardingOptions, LeaderRouter, type NamedMethod } from './forwarding.ts';
import { createImageHandlers } from './images/image-handlers.ts';
import { OPERATOR_METHODS, type OperatorMethod, type OperatorServices } from './methods.ts';

/** Everything that an operator can ask of a cluster, independent of the transport. */
export type OperatorApi = { readonly [S in keyof OperatorServices]: RpcHandlers<OperatorServices[S]> };

export interface OperatorApiDependencies extends ControlDependencies, ContainerDependencies, ForwardingOptions {
  readonly guard: Pick<AccessGuard, 'authorise' | 'onRightsChanged'>;
  /** Serves a log subscription on the leader. */
  readonly subscribeLogs: OperatorApi['Logs']['subscribeLogs'];
  /** Relays a byte stream to a node. */
  readonly dialNode: OperatorApi['Engines']['dialNode'];
}

/**
 * The only entry to the use cases. Every call is authorised, routed to the manager where it runs, and run. An edge
 * (gRPC, HTTP) only establishes the caller's identity and translates messages and errors.
 */
export function createOperatorApi(dependencies: OperatorApiDependencies): OperatorApi {
  const useCases: OperatorApi = {
    Control: createControlHandlers(dependencies),
    Containers: createContainerHandlers(dependencies),
    Logs: { subscribeLogs: dependencies.subscribeLogs },
    Images: createImageHandlers(dependencies),
    Engines: { dialNode: dependencies.dialNode, requestTunnel: tunnelRequester(dependencies) },
  };
  const pipeline = new Pipeline(dependencies);
  const wrapService = <S extends keyof OperatorServices>(service: S): OperatorApi[S] => {
    const handlers = useCases[service] as unknown as Readonly<Record<string, AnyHandler>>;
    const wrapped = Object.entries<OperatorMethod>(OPERATOR_METHODS[service]).map(([name, row]) => [
      name,
      pipeline.wrap({ ...row, service, name }, mustExist(handlers[name], name)),
    ]);
    return Object.fromEntries(wrapped) as OperatorApi[S];
  };
  return {
    Control: wrapService('Control'),
    Containers: wrapService('Containers'),
    Logs: wrapService('Logs'),
    Images: wrapService('Images'),
    Engines: wrapService('Engines'),
  };
}

interface OpenStream {
  readonly context: CallContext;
  readonly reauthorise: () => Promise<void>;
}

class Pipeline {
  private readonly guard: OperatorApiDependencies['guard'];
  private readonly router: LeaderRouter;
  private readonly streams = new Set<OpenStream>();

  constructor(dependencies: OperatorApiDependencies) {
    this.guard = dependencies.guard;
    this.router = new LeaderRouter(dependencies);
    this.guard.onRightsChanged(async (isAffected) => {
      const affected = [...this.streams].filter(({ context }) => isAffected(context));
      await Promise.all(affected.map(({ reauthorise }) => reauthorise()));
    });
  }

  wrap(method: NamedMethod, run: AnyHandler): AnyHandler {
    const authorise = this.guard.authorise(method.service);
    const isStream = services[method.service]?.[method.name]?.responseStream === true;
    const routed = method.runs === 'here' ? run : this.router[isStream ? 'stream' : 'unary'](method, run);
    const authorised: AnyHandler = async (request, context, out) => {
      try {
        const decision = authorise(context.caller, method.name, context);
        if (decision !== undefined) {
          await decision;
          // Handlers listen for the abort event, and would miss one that came during the wait.
          context.signal.throwIfAborted();
        }
        return await routed(request, context, out);
      } catch (error) {
        throw toRpcError(error) ?? error;
      }
    };
    return isStream ? this.revocable(method, authorise, authorised) : authorised;
  }

  /** Ends a stream with the refusal as soon as its caller loses the right to it. */
  private revocable({ name }: NamedMethod, authorise: Authorise, run: AnyHandler): AnyHandler {
    return async (request, context, out) => {
      const revoked = new AbortController();
      const refusal = Promise.withResolvers<never>();
      const reauthorise = async (): Promise<void> => {
        try {
          await authorise(context.caller, name, context);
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
}
