import {
  computeVisible,
  hasRole,
  isInScope,
  objectDenial,
  type Principal,
  stackOf,
  redactOptions,
  volumeNameDenial,
} from '@skep/access';
import type { AnyObject, PlanChangesResponse, Rpc, RpcShape, VolumePin } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoredObjects, StoreView } from '@skep/store';
import type { OperatorServices } from '../methods.ts';

type Kind = AnyObject['kind'];

/** What one caller sees of the store. */
export class Sight {
  readonly view: StoreView;
  readonly principal: Principal;

  constructor(view: StoreView, principal: Principal) {
    this.view = view;
    this.principal = principal;
  }

  /** Throws RpcError for an object that the caller may not see. */
  one<K extends Kind>(kind: K, object: StoredObjects[K]): StoredObjects[K] {
    const [visible] = this.all(kind, [object]);
    if (visible !== undefined) return visible;
    throw new RpcError(
      'permission-denied',
      objectDenial(this.view, this.principal, { kind, object } as AnyObject) ?? '',
    );
  }

  all<K extends Kind>(kind: K, objects: readonly StoredObjects[K][]): readonly StoredObjects[K][] {
    return objects.flatMap((object) => {
      const visible = computeVisible(this.view, this.principal, { kind, object } as AnyObject);
      return visible === undefined ? [] : [visible.object as StoredObjects[K]];
    });
  }

  /**
   * A service that does not exist is judged by the stack in its archived record, which is empty for none. Without such
   * a record it is visible, like one that a plan would create.
   */
  seesService(id: string, archivedStack?: string): boolean {
    const object = this.view.get('service', id);
    if (object !== undefined) return isInScope(this.principal, stackOf(this.view, { kind: 'service', object }));
    return archivedStack === undefined || isInScope(this.principal, archivedStack);
  }
}

type ResponseOf<Method> = Method extends Rpc<RpcShape, unknown, infer Response> ? Response : never;

type Filters = {
  readonly [S in keyof OperatorServices]?: {
    readonly [M in keyof OperatorServices[S]]?: (
      response: ResponseOf<OperatorServices[S][M]>,
      sight: Sight,
    ) => ResponseOf<OperatorServices[S][M]>;
  };
};

/**
 * Removes from the answers to reads what a viewer, or a user with stacks, may not see. Writes need no filter: they
 * answer with the object that the caller was allowed to change.
 */
export const RESPONSE_FILTERS: Filters = {
  Control: {
    getService: (response, sight) => ({ ...response, service: sight.one('service', response.service) }),
    listServices: (response, sight) => {
      const services = sight.all('service', response.services);
      const ids = new Set(services.map(({ id }) => id));
      return { ...response, services, statuses: response.statuses.filter(({ serviceId }) => ids.has(serviceId)) };
    },
    getTask: (response, sight) => ({ ...response, task: sight.one('task', response.task) }),
    explainTask: (response, sight) => ({ ...response, task: sight.one('task', response.task) }),
    listTasks: (response, sight) => ({ ...response, tasks: sight.all('task', response.tasks) }),
    getSecret: (response, sight) => ({ ...response, secret: sight.one('secret', response.secret) }),
    listSecrets: (response, sight) => ({ ...response, secrets: sight.all('secret', response.secrets) }),
    getConfig: (response, sight) => ({ ...response, config: sight.one('config', response.config) }),
    listConfigs: (response, sight) => ({ ...response, configs: sight.all('config', response.configs) }),
    getVolume: (response, sight) => ({ ...response, volume: sight.one('volume', response.volume) }),
    listVolumes: (response, sight) => ({ ...response, volumes: sight.all('volume', response.volumes) }),
    getCluster: (response, sight) => ({ ...response, cluster: sight.one('cluster', response.cluster) }),
    planChanges: filterPlan,
    watch: (response, { view, principal }) => ({
      ...response,
      events: response.events.flatMap(({ action, object: changed }) => {
        const object = computeVisible(view, principal, changed);
        return object === undefined ? [] : [{ action, object }];
      }),
    }),
  },
  Logs: {
    // A log driver can be told to add environment values to the details.
    subscribeLogs: (response, sight) => ({
      ...response,
      lines: response.lines
        .filter(({ serviceId, stack }) => sight.seesService(serviceId, stack))
        .map((line) =>
          line.details === undefined || hasRole(sight.principal, 'operator') ? line : { ...line, details: '' },
        ),
    }),
  },
  Containers: {
    listContainers: ({ containers, volumes }, { view, principal }) => ({
      containers: containers.filter((object) => isInScope(principal, stackOf(view, { kind: 'container', object }))),
      volumes: volumes.flatMap((pin) => visiblePin(view, principal, pin) ?? []),
    }),
  },
};

function visiblePin(view: StoreView, principal: Principal, pin: VolumePin): VolumePin | undefined {
  const isOwn =
    pin.stack === undefined ? volumeNameDenial(view, principal, pin.id) === undefined : isInScope(principal, pin.stack);
  if (!isOwn) return undefined;
  const { definition } = pin;
  if (definition === undefined || hasRole(principal, 'operator')) return pin;
  return { ...pin, definition: { ...definition, driverOptions: redactOptions(definition.driverOptions) } };
}

function filterPlan(response: PlanChangesResponse, sight: Sight): PlanChangesResponse {
  return { ...response, services: response.services.filter(({ serviceId }) => sight.seesService(serviceId)) };
}
