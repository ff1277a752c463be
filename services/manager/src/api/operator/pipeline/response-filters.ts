// What is left of an answer for a viewer, an operator, or a user with stacks.
import {
  computeVisible,
  hasRole,
  isInScope,
  objectDenial,
  type Principal,
  seesContainerId,
  stackOf,
  visibleFindings,
  visiblePin,
  visibleServiceTexts,
  visibleTexts,
  visibleVolumeTexts,
} from '@skep/access';
import type {
  AnyObject,
  ExplainTaskResponse,
  GetNetworkResponse,
  GetServiceResponse,
  JudgeServicesResponse,
  ListContainersResponse,
  ListImageNamesResponse,
  ListProblemsResponse,
  ListRevisionsResponse,
  ListRoutesResponse,
  ListServicesResponse,
  ListVolumeBackupsResponse,
  PlanChangesResponse,
  ServiceState,
  SubscribeLogsResponse,
  VolumeOperation,
  WatchResponse,
  WatchVolumeOperationResponse,
} from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoredObjects, StoreView } from '@skep/store';

type Kind = AnyObject['kind'];

export interface Audience {
  readonly view: StoreView;
  readonly principal: Principal;
}

export type Filter<Response> = (response: Response, audience: Audience) => Response;

/** For an answer that has nothing of any stack, or that its handler has made for the caller. */
export const nothingHidden = <Response>(response: Response): Response => response;

/** Image names are shared, but not which other stacks use them. */
export const imageNames: Filter<ListImageNamesResponse> = ({ names }, { principal }) => ({
  names: names.map(({ owners, buildOrigin, ...record }) => {
    if (owners === undefined) return record;
    const stacks = owners.stacks.map((stack) => (isInScope(principal, stack) ? stack : ''));
    const images = owners.images.filter(({ stack }) => isInScope(principal, stack));
    // The digest covers files such as .env, so it could confirm a guess of their content.
    const mayBuild = images.length > 0 && principal.role !== 'viewer';
    return { ...record, owners: { ...owners, stacks, images }, ...(mayBuild && buildOrigin && { buildOrigin }) };
  }),
});

/** For an answer whose only risk is in its warnings and errors. */
export const messages = <Response>(response: Response, { view, principal }: Audience): Response =>
  visibleTexts(view, principal, response);

/** For an answer with one object. Throws RpcError if the caller may not see it. */
export function one<K extends Kind>(kind: K) {
  return <Response extends Record<K, StoredObjects[K]>>(response: Response, audience: Audience): Response => {
    const { [kind]: object, ...rest } = response;
    const [visible] = visibleOf(kind, [object as StoredObjects[K]], audience);
    if (visible !== undefined) return { ...messages(rest, audience), [kind]: visible } as Response;
    const denial = objectDenial(audience.view, audience.principal, { kind, object } as AnyObject);
    throw new RpcError('permission-denied', denial ?? '');
  };
}

/** For an answer with a list of objects. */
export function list<K extends Kind>(kind: K) {
  const key = `${kind}s` as const;
  return <Response extends Record<`${K}s`, readonly StoredObjects[K][]>>(
    response: Response,
    audience: Audience,
  ): Response => ({ ...response, [key]: visibleOf(kind, response[key], audience) });
}

export const serviceWithFailure: Filter<GetServiceResponse> = (response, audience) => {
  const visible = one('service')(response, audience);
  const { updateFailure: text, service } = visible;
  if (text === undefined) return visible;
  return {
    ...visible,
    updateFailure: visibleServiceTexts(audience.view, audience.principal, service.id, { text }).text,
  };
};

export const serviceList: Filter<ListServicesResponse> = (response, audience) => {
  const services = visibleOf('service', response.services, audience);
  const ids = new Set(services.map(({ id }) => id));
  const statuses = response.statuses
    .filter(({ serviceId }) => ids.has(serviceId))
    .map((status) =>
      status.state === undefined ? status : { ...status, state: visibleState(status.state, audience) },
    );
  return { ...response, services, statuses };
};

/** Throws RpcError if the caller may not see one of the services. */
export const stateList: Filter<JudgeServicesResponse> = (response, audience) => {
  for (const { serviceId } of response.states) {
    const service = audience.view.get('service', serviceId);
    if (service !== undefined) one('service')({ service }, audience);
  }
  return { ...response, states: response.states.map((state) => visibleState(state, audience)) };
};

function visibleState(state: ServiceState, { view, principal }: Audience): ServiceState {
  return visibleServiceTexts(view, principal, state.serviceId, state);
}

export const explanation: Filter<ExplainTaskResponse> = (response, audience) => {
  const { task, ...rest } = one('task')(response, audience);
  return { ...visibleServiceTexts(audience.view, audience.principal, task.serviceId, rest), task };
};

export const networkWithUse: Filter<GetNetworkResponse> = (response, audience) => {
  const { view, principal } = audience;
  const { use, ...rest } = one('network')(response, audience);
  const services = use.services.filter((name) => seesService(audience, view.byName('service', name)?.id ?? ''));
  const containers = use.containers.filter(({ attachment }) =>
    seesContainerId(view, principal, attachment.containerId),
  );
  return { ...rest, use: { ...use, services, containers } };
};

export const plan: Filter<PlanChangesResponse> = ({ imageLosses, ...response }, audience) => {
  const services = response.services.filter((one) => seesService(audience, one.serviceId));
  const items = imageLosses?.items.filter((one) => seesService(audience, one.serviceId, '')) ?? [];
  return messages({ ...response, services, ...(items.length > 0 && { imageLosses: { items } }) }, audience);
};

export const events: Filter<WatchResponse> = (response, { view, principal }) => ({
  ...response,
  events: response.events.flatMap(({ action, object: changed }) => {
    const object = computeVisible(view, principal, changed);
    return object === undefined ? [] : [{ action, object }];
  }),
});

/** A log driver can be told to add environment values to the details. */
export const logLines: Filter<SubscribeLogsResponse> = ({ lines, warning }, audience) => ({
  ...messages({ warning }, audience),
  lines: lines
    .filter(({ serviceId, stack }) => seesService(audience, serviceId, stack))
    .map((line) =>
      line.details === undefined || hasRole(audience.principal, 'operator') ? line : { ...line, details: '' },
    ),
});

export const containersAndPins: Filter<ListContainersResponse> = ({ containers, volumes }, { view, principal }) => ({
  containers: containers.filter((object) => isInScope(principal, stackOf(view, { kind: 'container', object }))),
  volumes: volumes.flatMap((pin) => visiblePin(view, principal, pin) ?? []),
});

export const operation: Filter<WatchVolumeOperationResponse> = (response, audience) => ({
  ...response,
  operation: visibleOperation(response.operation, audience),
});

export const backupList = <T extends Pick<ListVolumeBackupsResponse, 'failures'>>(
  response: T,
  audience: Audience,
): T => ({
  ...response,
  failures: response.failures.map((failure) => visibleOperation(failure, audience)),
});

/** A revision's error can quote the spec of a service that no longer exists, so a viewer gets none of it. */
export const revisionList: Filter<ListRevisionsResponse> = (response, audience) =>
  hasRole(audience.principal, 'operator')
    ? messages(response, audience)
    : { revisions: response.revisions.map((revision) => ({ ...revision, error: '' })) };

/** The dashboard's route has no service, and is everybody's. */
export const routeList: Filter<ListRoutesResponse> = (response, audience) => ({
  ...response,
  routes: response.routes.filter(({ serviceId }) => serviceId === '' || seesService(audience, serviceId)),
});

export const problemList: Filter<ListProblemsResponse> = (
  { problems, activities, ...counts },
  { view, principal },
) => ({
  ...counts,
  problems: visibleFindings(view, problems, principal),
  ...(activities && { activities: { items: visibleFindings(view, activities.items, principal) } }),
});

function visibleOperation(given: VolumeOperation, { view, principal }: Audience): VolumeOperation {
  return visibleVolumeTexts(view, principal, given.volumes, given);
}

function visibleOf<K extends Kind>(
  kind: K,
  objects: readonly StoredObjects[K][],
  { view, principal }: Audience,
): readonly StoredObjects[K][] {
  return objects.flatMap((object) => {
    const visible = computeVisible(view, principal, { kind, object } as AnyObject);
    return visible === undefined ? [] : [visible.object as StoredObjects[K]];
  });
}

/**
 * A service that does not exist is judged by the stack in its archived record, which is empty for none. Without such
 * a record it is visible, like one that a plan would create.
 */
function seesService({ view, principal }: Audience, id: string, archivedStack?: string): boolean {
  const object = view.get('service', id);
  if (object !== undefined) return isInScope(principal, stackOf(view, { kind: 'service', object }));
  return archivedStack === undefined || isInScope(principal, archivedStack);
}
