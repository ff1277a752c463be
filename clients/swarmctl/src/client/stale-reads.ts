import type { ControlMethods, StaleRead } from '@skep/contracts';
import type { RpcClient, UnaryCallOptions } from '@skep/ports';

type Control = RpcClient<ControlMethods>;

/** Wraps the API to request stale reads wherever they are supported. Calls `note` for each stale response. */
export function withStaleReads(control: Control, note: (read: StaleRead) => void): Control {
  const stale =
    <Request, Response extends { readonly staleRead?: StaleRead }>(
      method: (request: Request, options: UnaryCallOptions) => Promise<Response>,
    ) =>
    async (request: Request, options: UnaryCallOptions): Promise<Response> => {
      const response = await method({ ...request, stale: true }, options);
      if (response.staleRead !== undefined) note(response.staleRead);
      return response;
    };
  return {
    ...control,
    getService: stale(control.getService),
    listServices: stale(control.listServices),
    getNode: stale(control.getNode),
    listNodes: stale(control.listNodes),
    getTask: stale(control.getTask),
    listTasks: stale(control.listTasks),
    getNetwork: stale(control.getNetwork),
    listNetworks: stale(control.listNetworks),
    getVolume: stale(control.getVolume),
    listVolumes: stale(control.listVolumes),
    getSecret: stale(control.getSecret),
    listSecrets: stale(control.listSecrets),
    getConfig: stale(control.getConfig),
    listConfigs: stale(control.listConfigs),
    getCluster: stale(control.getCluster),
    backUpCluster: (request, options) => control.backUpCluster({ ...request, stale: true }, options),
  };
}
