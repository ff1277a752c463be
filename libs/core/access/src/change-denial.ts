import { compareText } from '@skep/base';
import type { Config, Route, Service, ServiceSpec, Volume } from '@skep/contracts';
import {
  asksForApiSocket,
  CONTAINER_NAME_LABEL,
  deepEqual,
  filesKeyOf,
  formerVersions,
  hostsOverlap,
  imageNameFor,
  IMPORT_RECORD_LABEL,
  IMPORTED_FROM_LABEL,
  isArchiveFile,
  isBackupSecret,
  isDashboardSecret,
  isDnsSecret,
  isLocalVolume,
  isOneOff,
  listedImageName,
  mayAskForLabels,
  resolvePort,
  routesOf,
  secretsOfRoute,
  sentFilesOf,
  serviceFilesOf,
  STACK_LABEL,
  TAKE_PORTS_LABEL,
  takesPorts,
  withImageId,
} from '@skep/objects';
import { type Change, nameOf, type StoreAction, type StoredObject, type StoreView } from '@skep/store';
import { findIn } from './fields/field-rules.ts';
import { SERVICE_FIELDS } from './fields/spec-fields.ts';
import { hasRole, type Principal, roleDenial, scopeDenial, stackDenial, stackOf } from './principal.ts';
import { reservedPortDenial } from './reserved-ports.ts';
import { inheritedRootAccessOf, rootAccessOf } from './root-access.ts';
import { nameDenial } from './stack-names.ts';
import { type EngineVolume, volumeNameDenial, volumeNamesDenial, volumeNamesOf } from './volume-ownership.ts';

/** The kinds whose objects are named after a volume or a stack, and so claim no name of their own. */
const RECORD_KINDS: readonly string[] = ['pin', 'revision', 'maintenance', 'upgrade'];
/** The kinds that an operator may write. Every other kind needs an admin. */
const OPERATOR_KINDS: readonly string[] = ['service', 'network', 'secret', 'config', 'volume', ...RECORD_KINDS];

/** What a decision needs that is not in the store. */
export interface NodeFacts {
  /** The volumes of the engines that answered. */
  readonly volumes: readonly EngineVolume[];
  /** The TCP ports in this manager's settings. */
  readonly ownPorts: readonly number[];
}

interface Question extends NodeFacts {
  readonly view: StoreView;
  readonly principal: Principal;
}

const NO_FACTS: NodeFacts = { volumes: [], ownPorts: [] };

/**
 * Why the caller may not make a change; undefined when it may. The objects that would result are judged, so the answer
 * is the same for a create, an update and a rollback, whichever API they came through.
 */
export function computeChangeDenial(
  view: StoreView,
  principal: Principal,
  change: Change,
  facts: NodeFacts = NO_FACTS,
): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  return firstOf(change.actions, (action) => actionDenial({ view, principal, ...facts }, action));
}

/** Why a stored object is out of the caller's reach; undefined when it is not. */
export function objectDenial(view: StoreView, principal: Principal, stored: StoredObject): string | undefined {
  return scopeDenial(principal, stackOf(view, stored), `${stored.kind} "${nameOf(stored)}"`);
}

/** Why the caller may not run a dump, restore or check command in the service. The rules are those of exec. */
export function serviceCommandDenial(view: StoreView, principal: Principal, service: Service): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  return (
    objectDenial(view, principal, { kind: 'service', object: service }) ??
    privilegeDenial({ view, principal, ...NO_FACTS }, service, 'Ask an admin.')
  );
}

/**
 * Why the caller may not give a service these routes, whose secrets are given by ID. It is asked before they are
 * validated, because those errors tell what a secret holds and who has a host.
 */
export function routesDenial(
  view: StoreView,
  principal: Principal,
  routes: readonly Route[],
  before: ServiceSpec | undefined,
): string | undefined {
  const question = { view, principal, ...NO_FACTS };
  const hosts = new Set((before ? routesOf(before) : []).map(({ host }) => host));
  const files = new Set((before ? serviceFilesOf(before) : []).map(({ id }) => id));
  const secrets = routes.flatMap(secretsOfRoute).flatMap(({ source }) => view.get('secret', source) ?? []);
  return (
    firstOf(
      secrets.filter(({ id }) => !files.has(id)),
      (object) => objectDenial(view, principal, { kind: 'secret', object }) ?? clusterSecretDenial(question, object.id),
    ) ?? firstOf(routes, ({ host }) => (hosts.has(host) ? undefined : hostDenial(view, principal, host)))
  );
}

function actionDenial(question: Question, action: StoreAction): string | undefined {
  const { view, principal } = question;
  const { kind } = action;
  const before = view.get(kind, action.action === 'remove' ? action.id : action.object.id);
  const versions = [before, action.action === 'remove' ? undefined : action.object].filter((one) => one !== undefined);
  const isImport =
    kind === 'config' && versions.some((one) => IMPORT_RECORD_LABEL in (one as Config).spec.annotations.labels);
  const denial =
    roleDenial(principal, OPERATOR_KINDS.includes(kind) ? 'operator' : 'admin', `Changing a ${kind}`) ??
    (isImport ? roleDenial(principal, 'admin', 'Changing the record of an import') : undefined) ??
    firstOf(versions, (object) => objectDenial(view, principal, { kind, object } as StoredObject));
  if (denial !== undefined || action.action === 'remove' || RECORD_KINDS.includes(kind)) return denial;
  const isNamedAnew = before === undefined || nameOf({ kind, object: before } as StoredObject) !== nameOf(action);
  const taken = isNamedAnew ? nameDenial(view, principal, nameOf(action)) : undefined;
  if (taken !== undefined) return taken;
  if (action.kind === 'volume') return clusterVolumeDenial(question, action.object);
  return action.kind === 'service' ? serviceDenial(question, action.object, before as Service | undefined) : undefined;
}

function serviceDenial(question: Question, service: Service, before: Service | undefined): string | undefined {
  // Scaling or restarting what an admin has deployed runs nothing new.
  if (before !== undefined && runsTheSame(question.view, service.spec, before.spec)) return undefined;
  // What the service already has was granted by whoever added it. A one-off run gets what an exec would.
  const holder = before ?? question.view.byName('service', service.spec.oneOffOf ?? '');
  const granted = new Set(holder === undefined ? [] : grantsOf(question, holder).map(({ key }) => key));
  const added = grantsOf(question, service).filter(({ key }) => !granted.has(key));
  return (
    privilegeDenial(question, service, isOneOff(service) ? 'Ask an admin.' : 'Remove it, or ask an admin.') ??
    firstOf(added, ({ denial }) => denial()) ??
    (before && backupCommandDenial(question, service, before))
  );
}

/** A rollback keeps a backup policy, so its commands can come to run in any earlier version of the service. */
function backupCommandDenial(question: Question, service: Service, before: Service): string | undefined {
  const commandsOf = ({ backups }: ServiceSpec): readonly string[] =>
    (backups?.items ?? [])
      .flatMap(({ database, dumpCommand, restoreCommand, verification }) => [
        database ?? [],
        dumpCommand,
        restoreCommand,
        verification?.checkCommand ?? [],
      ])
      .flatMap((words) => (words.length === 0 ? [] : JSON.stringify(words)));
  const known = new Set(commandsOf(before.spec));
  if (commandsOf(service.spec).every((command) => known.has(command))) return undefined;
  const remedy =
    'An earlier version of the service has that access, and after a rollback the new backup command ' +
    'would have it too. Ask an admin.';
  return firstOf([before, ...formerVersions(before)], ({ spec }) =>
    privilegeDenial(question, { ...service, spec }, remedy),
  );
}

function runsTheSame(view: StoreView, given: ServiceSpec, previous: ServiceSpec): boolean {
  const { mode, task } = previous;
  // A restart follows the image's name, which only those who may change the service can move.
  const { image, imageId } = given.task.container;
  const record = view.get('image', listedImageName(image) ?? '');
  const followsName = imageId === imageNameFor(record, previous.annotations.labels[STACK_LABEL])?.imageId;
  const spec = followsName ? withImageId(given, task.container.imageId) : given;
  const restarted = { ...spec, mode, task: { ...spec.task, forceUpdate: task.forceUpdate } };
  return deepEqual(withoutHarmlessKeys(restarted, previous), withoutHarmlessKeys(previous, previous));
}

/**
 * Leaves out `container_name`, `depends_on.restart` and a new `platform`. They run nothing new, and an unchanged file
 * adds them to a service that an older release has stored.
 */
function withoutHarmlessKeys(spec: ServiceSpec, previous: ServiceSpec): object {
  const { annotations, task, dependsOn } = spec;
  const constraints = task.placement?.constraints.filter(
    (one) => !one.startsWith('node.platform.arch == ') || previous.task.placement?.constraints.includes(one),
  );
  // A template could put the label's value into a mount or a variable.
  const omitted = mayAskForLabels(task.container) ? {} : { [CONTAINER_NAME_LABEL]: undefined };
  return {
    ...spec,
    annotations: { ...annotations, labels: { ...annotations.labels, ...omitted } },
    task: { ...task, placement: { ...task.placement, constraints, platforms: [] } },
    dependsOn: dependsOn?.services.map(({ restart: _, ...dependency }) => dependency),
  };
}

/** Why running code in the service would give the caller more than its role does. */
function privilegeDenial(question: Question, service: Service, remedy: string): string | undefined {
  const { view, principal, volumes } = question;
  const { task, annotations } = service.spec;
  const subject = `The service "${annotations.name}" has`;
  const own = rootAccessOf(task);
  const access = own.length > 0 ? own : inheritedRootAccessOf(view, service, volumes);
  if (access.length > 0) {
    const need = `That needs the admin role, and ${principal.name} is an operator.`;
    return `${subject} ${access.join(' and ')}, which amounts to root on a node. ${need} ${remedy}`;
  }
  if (principal.stacks.length > 0 && asksForApiSocket(task.container)) {
    return `${subject} an API socket, which shows every stack, and ${principal.name} is limited to stacks. ${remedy}`;
  }
  return firstOf(serviceFilesOf(service.spec), ({ kind, id }) =>
    kind === 'secret' ? clusterSecretDenial(question, id) : undefined,
  );
}

/** Only admins may use the cluster's own secrets. They open audit records, DNS zones, and all logs or backups. */
function clusterSecretDenial({ view, principal }: Question, reference: string): string | undefined {
  const secret = view.get('secret', reference) ?? view.byName('secret', reference);
  if (secret === undefined) return undefined;
  const { name } = secret.spec.annotations;
  if (isBackupSecret(view.cluster(), secret.id))
    return roleDenial(principal, 'admin', `Using the backup secret "${name}"`);
  if (isDashboardSecret(view.cluster(), secret.id))
    return roleDenial(principal, 'admin', `Using the dashboard's secret "${name}"`);
  if (isDnsSecret(view.cluster(), secret.id))
    return roleDenial(principal, 'admin', `Using the DNS provider's secret "${name}"`);
  if (!isArchiveFile(view.cluster(), secret.id)) return undefined;
  return roleDenial(principal, 'admin', `Using the archive's secret "${name}"`);
}

/** Something in a spec that its author needs the right to. Grants with equal keys give the same access. */
interface Grant {
  readonly key: string;
  readonly denial: () => string | undefined;
}

function grantsOf(question: Question, service: Service): readonly Grant[] {
  const { view, principal, ownPorts } = question;
  const { spec } = service;
  // The options of a log driver say what it reaches.
  const logOptions = Object.entries(spec.task.logDriver?.options ?? {}).sort(([a], [b]) => compareText(a, b));
  const settings = findIn({ fields: SERVICE_FIELDS }, 'admin', spec).map((phrase) => ({
    key: `${phrase} ${JSON.stringify(logOptions)}`,
    denial: () => roleDenial(principal, 'admin', `Giving the service "${spec.annotations.name}" ${phrase}`),
  }));
  const ports = (spec.endpoint?.ports ?? []).map(resolvePort).map((port) => ({
    key: `port ${port.publishedPort}/${port.protocol} ${port.publishMode} ${port.hostAddress}`,
    denial: () => reservedPortDenial(view, principal, [port], ownPorts),
  }));
  const ofStacks = principal.stacks.length === 0 ? [] : stackGrantsOf(question, service);
  return [...settings, ...ports, ...takeOverGrantsOf(principal, spec), ...importGrantsOf(principal, spec), ...ofStacks];
}

/** The import label needs an admin, because it gives access to the anonymous volumes of any container on a node. */
function importGrantsOf(principal: Principal, { annotations: { name, labels } }: ServiceSpec): readonly Grant[] {
  const containerIds = labels[IMPORTED_FROM_LABEL];
  const action = `Giving the service "${name}" the label ${IMPORTED_FROM_LABEL}`;
  return containerIds ? [{ key: `import ${containerIds}`, denial: () => roleDenial(principal, 'admin', action) }] : [];
}

/** Each port is a grant of its own. Otherwise one could add port 22 to a service that an admin has labelled. */
function takeOverGrantsOf(principal: Principal, spec: ServiceSpec): readonly Grant[] {
  if (!takesPorts(spec)) return [];
  const { name } = spec.annotations;
  const grant = (key: string, action: string): Grant => ({ key, denial: () => roleDenial(principal, 'admin', action) });
  const ports = (spec.endpoint?.ports ?? []).map(resolvePort).filter(({ publishMode }) => publishMode === 'ingress');
  return [
    grant(TAKE_PORTS_LABEL, `Giving the service "${name}" the label ${TAKE_PORTS_LABEL}`),
    ...ports.map(({ publishedPort, protocol, hostAddress, hostInterface }) =>
      grant(
        `take ${publishedPort}/${protocol} ${hostAddress} ${hostInterface}`,
        `Adding a port to the service "${name}", which has the label ${TAKE_PORTS_LABEL},`,
      ),
    ),
  ];
}

/** The objects and names that a service uses, which must not be those of another stack. */
function stackGrantsOf({ view, principal, volumes }: Question, service: Service): readonly Grant[] {
  const { networks, container } = service.spec.task;
  const grant = (key: string, denial: Grant['denial']): Grant => ({ key, denial });
  const reference = (kind: 'network' | 'secret' | 'config', id: string): Grant =>
    grant(`${kind} ${id}`, () => {
      const object = view.get(kind, id);
      const stored = object && ({ kind, object } as StoredObject);
      // A network outside any stack is shared: the default one, or that of a reverse proxy.
      if (stored === undefined || (kind === 'network' && stackOf(view, stored) === undefined)) return undefined;
      return objectDenial(view, principal, stored);
    });
  const mounts = container.mounts.flatMap((mount): readonly Grant[] => {
    const { type, source, volume } = mount;
    if (type === 'cluster') return [grant(`cluster ${source}`, () => clusterMountDenial(view, principal, source))];
    const owner = volume?.labels[STACK_LABEL];
    const label = grant(`owner ${owner} ${source}`, () => scopeDenial(principal, owner, `volume at ${mount.target}`));
    if (!isLocalVolume(mount)) return owner === undefined ? [] : [label];
    const names = volumeNamesOf(service, mount);
    const labels = source.includes('.Labels') ? JSON.stringify(service.spec.annotations.labels) : '';
    const key = names.isExact ? `volume ${names.start}` : `volumes ${source} ${labels}`;
    const named = grant(key, () => volumeNamesDenial(view, principal, names, volumes));
    return owner === undefined ? [named] : [named, label];
  });
  return [
    ...networks.flatMap(({ target, aliases }) => [
      reference('network', target),
      ...aliases.map((alias) => grant(`alias ${target} ${alias}`, () => nameDenial(view, principal, alias))),
    ]),
    ...(container.files?.secrets ?? []).map(({ source }) => reference('secret', source)),
    ...(container.files?.configs ?? []).map(({ source }) => reference('config', source)),
    ...mounts,
    ...sentFilesOf(service.spec.task).map((files) =>
      grant(`files ${filesKeyOf(files)}`, () => stackDenial(principal, files.stack)),
    ),
    ...routesOf(service.spec).flatMap((route) => [
      grant(`host ${route.host}`, () => hostDenial(view, principal, route.host)),
      ...secretsOfRoute(route).map(({ source }) => reference('secret', source)),
    ]),
  ];
}

/**
 * Why the caller may not route this host: a service outside its stacks has an overlapping one. An exact host takes
 * requests from a wildcard, and a wildcard takes them when an exact host is removed.
 */
function hostDenial(view: StoreView, principal: Principal, host: string): string | undefined {
  if (principal.stacks.length === 0) return undefined;
  return firstOf(view.list('service'), (object) => {
    if (!routesOf(object.spec).some((route) => hostsOverlap(route.host, host))) return undefined;
    const stack = stackOf(view, { kind: 'service', object });
    // A host has no label that could put it into a stack.
    return scopeDenial(principal, stack, stack === undefined ? `service that has the host ${host}` : `host ${host}`);
  });
}

/** A mount finds its cluster volume when a task is placed, so one that does not exist yet is judged by its name. */
function clusterMountDenial(view: StoreView, principal: Principal, source: string): string | undefined {
  const object = view.get('volume', source) ?? view.byName('volume', source);
  if (object !== undefined) return objectDenial(view, principal, { kind: 'volume', object });
  return groupDenial(view, principal, source.replace(/^group:/, ''));
}

function groupDenial(view: StoreView, principal: Principal, group: string): string | undefined {
  const members = view.list('volume').filter(({ spec }) => spec.group === group);
  const copies = members.map(({ spec }) => ({ Name: group, Labels: spec.annotations.labels }));
  return volumeNameDenial(view, principal, group, copies);
}

function clusterVolumeDenial(question: Question, { id, spec }: Volume): string | undefined {
  const { view, principal } = question;
  const previous = view.get('volume', id)?.spec;
  const secrets = Object.values(spec.secrets?.items ?? {});
  const isGroupNew = spec.group !== '' && spec.group !== previous?.group;
  return (
    firstOf(secrets, (reference) => clusterSecretDenial(question, reference)) ??
    (isGroupNew ? groupDenial(view, principal, spec.group) : undefined) ??
    firstOf(deepEqual(spec.secrets, previous?.secrets) ? [] : secrets, (reference) => {
      const object = view.get('secret', reference) ?? view.byName('secret', reference);
      return object && objectDenial(view, principal, { kind: 'secret', object });
    })
  );
}

function firstOf<T>(items: readonly T[], denialOf: (item: T) => string | undefined): string | undefined {
  for (const item of items) {
    const denial = denialOf(item);
    if (denial !== undefined) return denial;
  }
  return undefined;
}
