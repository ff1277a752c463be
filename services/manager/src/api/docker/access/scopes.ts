import { randomBytes } from 'node:crypto';
import {
  containerScopeDenial,
  hasRole,
  imageNameDenial,
  nameDenial,
  networkJoinDenial,
  protectedImageNames,
  reservedPortDenial,
  rootAccessDenial,
  scopeDenial,
  volumeMountDenial,
  volumeNameDenial,
  volumeScopeDenial,
} from '@skep/access';
import {
  BodyFields,
  DockerError,
  type Endpoint,
  namedHostPorts,
  parseContainerName,
  pulledReference,
  readEndpoint,
  repositoryOf,
  targetName,
} from '@skep/docker-api';
import { STACK_LABEL } from '@skep/objects';
import { whenAllocated } from '../../engine-operations/containers/cluster-networks.ts';
import { findContainer, findExec } from '../../engine-operations/containers/container-locator.ts';
import { draftContainer } from '../../engine-operations/containers/create-container.ts';
import { claimNames } from '../../engine-operations/images/image-names.ts';
import { findImageToRemove } from '../../engine-operations/images/removal.ts';
import { scanVolume, type VolumeScan } from '../../engine-operations/volumes/volume-scan.ts';
import { findContainerDenial } from '../../../engines/pool/engine-access.ts';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import { isOwnName } from '../../../engines/images/image-supply.ts';
import type { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';
import { checkArchive } from '../images/archive-check.ts';
import { findNetwork } from '../swarm/engine-networks.ts';
import type { Targets } from '../targets.ts';
import { buildDenial, buildGate } from './build-gate.ts';
import { deny } from './denial.ts';
import { clusterWideDenial } from './parameter-denial.ts';

const ALIASES_MAX = 1_000;

export interface ScopeRequest {
  readonly call: DockerCall;
  readonly backend: Backend;
  /** As in `POST /containers/{id}/start`. */
  readonly route: string;
  /** The first parameter of the path. */
  readonly reference: string;
}

/** Finds the objects that a request concerns. Throws AccessDenied unless the caller may use them. */
export type Scope = (request: ScopeRequest) => Promise<Partial<Targets> | void> | Partial<Targets> | void;

/**
 * What an operation can concern. To enter a container is to run code in it, change it or read its files, which needs
 * an admin if the container has root. To see it, it must be in the caller's stacks.
 */
export const SCOPES = {
  /** No object that belongs to a stack. */
  none: () => undefined,
  /** The operator API judges the objects, by the row of the RPC. */
  rpc: () => undefined,
  /** Every stack, so a user with stacks is denied. */
  cluster: ({ call, route }) => deny(clusterWideDenial(call.principal, route)),

  'see-container': async (request) => ({ container: await container(request, request.reference, false) }),
  'enter-container': async (request) => ({ container: await container(request, request.reference, true) }),
  /** A standalone container whose node does not answer is judged by its record. */
  'see-record': async (request) => ({ containerOrRecord: await containerOrRecord(request, request.reference, false) }),
  'enter-committed': async (request) => ({
    container: await container(request, request.call.query.get('container') ?? '', true),
  }),
  /** "docker rm --link PARENT/ALIAS". */
  'see-link-parent': async (request) => {
    const { call, reference } = request;
    if (!call.flag('link')) throw new DockerError(404, `No such container: ${call.path.replace('/containers/', '')}`);
    return { container: await container(request, reference, false) };
  },
  'see-list-bounds': async (request) => {
    const filters = request.call.filters();
    const bounds = (['before', 'since'] as const).flatMap((filter) =>
      (filters.get(filter) ?? []).slice(-1).map(async (one) => ({ filter, ...(await container(request, one, false)) })),
    );
    return { listBounds: await Promise.all(bounds) };
  },
  'enter-exec': enteredExec,
  'new-container-name': ({ call, backend }) =>
    deny(nameDenial(backend.view, call.principal, parseContainerName(call.query.get('name') ?? ''))),
  'new-container': newContainer,

  'join-network': async (request) => {
    const { call, reference } = request;
    const body = new BodyFields(await call.json());
    const { endpoints } = await whenAllocated(call, (networks) => ({
      endpoints: [readEndpoint(networks, reference, body.object('EndpointConfig'))] as const,
    }));
    checkEndpoints(request, endpoints);
    return { endpoint: endpoints[0], container: await container(request, body.text('Container'), true) };
  },
  'leave-network': async (request) => ({
    container: await container(request, new BodyFields(await request.call.json()).text('Container'), false),
  }),
  /** Checked before the RPC, because the errors of a removal name the network's users. */
  'own-network': async ({ call, reference }) => {
    const network = await findNetwork(call, reference);
    if (typeof network === 'string') return { network };
    const { name, labels } = network.network.spec.annotations;
    deny(scopeDenial(call.principal, labels[STACK_LABEL], `network "${name}"`));
    return { network };
  },

  'own-volume': async (request) => {
    const { call, backend, reference } = request;
    const volume = await ownCopies(request, reference);
    const isOnlyName = volume.copies.length === 0 && (volume.pin !== undefined || call.flag('force'));
    if (isOnlyName) deny(volumeNameDenial(backend.view, call.principal, reference));
    return { volume };
  },
  'new-volume': async (request) => {
    const { call, backend } = request;
    const body = new BodyFields(await call.json());
    const given = body.text('Name');
    const Name = (call.objectName = given || randomBytes(32).toString('hex'));
    const volume = await ownCopies(request, Name);
    deny(volumeScopeDenial(backend.view, call.principal, { Name, Labels: body.textMap('Labels') }));
    // A label alone must not claim the name of another stack's future volume.
    if (volume.copies.length === 0 && given !== '') deny(volumeNameDenial(backend.view, call.principal, Name));
    return { volume };
  },

  'new-image-name': newImageName,
  /** As `new-image-name`. The audit log has the new name. */
  'new-tag': (request) => {
    request.call.objectName = targetName(request.call.query) ?? request.reference;
    return newImageName(request);
  },
  'pulled-name': (request) => (request.call.query.get('fromImage') ? pulledName(request) : newImageName(request)),
  /** A service would pull whatever a registry has under a name that was removed. */
  'removed-names': async ({ call, backend, reference }) => {
    const imageToRemove = await findImageToRemove(call, reference);
    const { name, image } = imageToRemove;
    deny(imageNameDenial(backend.view, call.principal, name === undefined ? (image?.tags ?? []) : [name]));
    return { imageToRemove };
  },
  /** An engine names the images before it reports them, so the names are checked on their way to it. */
  'loaded-names': ({ call, backend }) => {
    if (hasRole(call.principal, 'admin')) return { archive: undefined };
    const chunks = call.request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
    const archive = checkArchive(chunks, (texts, names) => {
      deny(imageNameDenial(backend.view, call.principal, texts));
      return claimNames(call, names);
    });
    return { archive };
  },
  'built-names': ({ call, backend }) => {
    const exportedNames = call.queryList('t').filter(Boolean);
    deny(buildDenial(backend.view, call.principal, { privileges: [], exportedNames }, call.stack));
    return claimNames(call, exportedNames);
  },
  buildkit: ({ call, backend }) => ({ buildGate: buildGate(backend, call) }),
} satisfies Record<string, Scope>;

async function container(request: ScopeRequest, reference: string, enters: boolean): Promise<Located> {
  const found = await containerOrRecord(request, reference, enters);
  if ('engine' in found) return found;
  throw new DockerError(503, `Container ${reference} is unavailable: ${found.why}.`);
}

async function containerOrRecord(
  { call, backend: { view } }: ScopeRequest,
  reference: string,
  enters: boolean,
): Promise<Targets['containerOrRecord']> {
  const found = await findContainer(call, reference, call.nodeHint);
  if ('engine' in found) deny(await findContainerDenial(view, call.principal, { ...found, enters }, call.signal));
  else {
    const { name, spec } = found.record;
    deny(containerScopeDenial(view, call.principal, { Name: name, Config: { Labels: spec.labels } }));
  }
  return found;
}

async function enteredExec({ call, backend, reference }: ScopeRequest): Promise<Partial<Targets>> {
  const { principal, signal } = call;
  const exec = await findExec(call, reference);
  if (hasRole(principal, 'admin')) return { exec };
  const { engine } = exec;
  const request = { path: `/exec/${encodeURIComponent(reference)}/json`, signal };
  const found = await engine.json<{ ContainerID: string; ProcessConfig: { privileged?: boolean } }>(request);
  if (found.ProcessConfig.privileged === true) deny(rootAccessDenial(principal, 'The exec instance is privileged'));
  deny(await findContainerDenial(backend.view, principal, { engine, id: found.ContainerID, enters: true }, signal));
  return { exec };
}

/** The allowlist of the body has checked the settings. This checks what they refer to. */
async function newContainer(scoped: ScopeRequest): Promise<Partial<Targets>> {
  const { call, backend } = scoped;
  const { principal, query } = call;
  const draft = await draftContainer(call, query.get('name') ?? '', await call.json());
  const { request, findings } = draft;
  deny(scopeDenial(principal, request.labels[STACK_LABEL], 'new container'));
  deny(nameDenial(backend.view, principal, draft.name));
  deny(reservedPortDenial(backend.view, principal, namedHostPorts(request.spec([]).ports), backend.cluster.ownPorts));
  checkEndpoints(scoped, [request.mode, ...request.endpoints]);
  for (const { [STACK_LABEL]: owner } of request.volumeLabels) {
    if (owner !== undefined) deny(scopeDenial(principal, owner, 'new volume'));
  }
  for (const name of request.volumes) {
    const copies = findings.copiesOf(name);
    if (copies.length === 0) deny(volumeNameDenial(backend.view, principal, name));
    for (const { value } of copies) deny(volumeMountDenial(backend.view, principal, value));
  }
  const neighbours: Located[] = [];
  try {
    for (const reference of request.neighbours) neighbours.push(await container(scoped, reference, false));
  } catch (error) {
    // Clients take a 404 for a missing image.
    throw error instanceof DockerError && error.status === 404 ? new DockerError(400, error.message) : error;
  }
  return { newContainer: { ...draft, neighbours, platform: query.get('platform') ?? '' } };
}

/** An alias could answer for another stack's service on a shared network. */
function checkEndpoints({ call, backend }: ScopeRequest, endpoints: readonly Endpoint[]): void {
  for (const endpoint of endpoints) deny(networkJoinDenial(call.principal, endpoint));
  const settings = endpoints.map((endpoint) => new BodyFields(endpoint.settings));
  const aliases = settings.flatMap((one) => [...one.texts('Aliases'), ...one.texts('DNSNames')]);
  if (aliases.length > ALIASES_MAX) {
    throw new DockerError(400, `invalid request: the container has more than ${ALIASES_MAX} aliases. Give it fewer.`);
  }
  for (const alias of aliases) deny(nameDenial(backend.view, call.principal, alias));
}

async function ownCopies({ call, backend }: ScopeRequest, name: string): Promise<VolumeScan> {
  const scan = await scanVolume(call, name);
  for (const { value } of scan.copies) deny(volumeScopeDenial(backend.view, call.principal, value));
  return scan;
}

async function newImageName({ call, backend }: ScopeRequest): Promise<Partial<Targets>> {
  const imageName = targetName(call.query);
  if (imageName !== undefined) {
    deny(imageNameDenial(backend.view, call.principal, [imageName]));
    await claimNames(call, [imageName]);
  }
  return { imageName };
}

/** A pull may refresh a protected name from its registry, but not replace an image that was built or loaded here. */
async function pulledName({ call, backend: { view } }: ScopeRequest): Promise<void> {
  const { principal, cluster, signal } = call;
  const { repository, name } = pulledReference(call.query);
  for (const one of protectedImageNames(view, principal)) {
    if (name === undefined ? repositoryOf(one) !== repository : one !== name) continue;
    if (isOwnName(await cluster.images.catalog.recordOf(one, signal))) deny(imageNameDenial(view, principal, [one]));
  }
}
