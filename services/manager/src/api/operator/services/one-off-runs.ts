import type {
  ContainerSpec,
  ControlMethods,
  RunOneOffRequest,
  RunOneOffResponse,
  Service,
  Task,
} from '@skep/contracts';
import {
  EMPTY_META,
  isJob,
  isOneOff,
  isTerminal,
  normaliseServiceSpec,
  oneOffNameOf,
  resolveReplicas,
  runsOnce,
  SHARE_VOLUMES_LABEL,
  sharingBetween,
  sharingLabelOf,
  unpinnedBindsOf,
  validateServiceSpec,
} from '@skep/objects';
import { hasCompleted, hasFailed } from '@skep/orchestration';
import { RpcError, type RpcHandlers, timeoutSignal } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { imagePath } from '../../../engines/pool/engine-images.ts';
import { redactService } from '../../../state/presentation.ts';
import { resolveService } from '../../../state/references.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { refuseProblems } from '../base/errors.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { filesPresent } from '../files/container-files.ts';
import { findFellowWriters, writesOf } from './fellow-writers.ts';
import { findModelTask, toOneOffSpec } from './one-off-spec.ts';
import { checkFormerSpec, refuseOneOff } from './service-draft.ts';
import { refuseOversizedTask } from './service-size.ts';
import { refuseUnresolvedRun } from './unknown-outcomes.ts';

const NAME_ID_LENGTH = 6;
const INSPECTION_MS_MAX = 3_000;

type ImageCommand = { readonly Config: { readonly Cmd?: readonly string[] | null } };
type Program = Pick<ContainerSpec, 'command' | 'args'>;
type Dependencies = ControlDependencies & Partial<VolumeDataDependencies>;

/** Serves `swarmctl stack run`. */
export function oneOffHandlers(
  access: StoreAccess,
  { random, pool }: Dependencies,
): RpcHandlers<Pick<ControlMethods, 'runOneOff'>> {
  return {
    runOneOff: async (request, context) => {
      const id = random.objectId();
      const before = await access.read(context);
      const imageArgs = await readCommand(pool, findModelTask(before, resolveService(before, request.reference)));
      return access.write(context, (view) => planOneOff(view, request, id, imageArgs));
    },
  };
}

/** The default command of the task's image, which only its engine knows. Empty if the engine does not answer. */
async function readCommand(pool: Dependencies['pool'], task: Task | undefined): Promise<readonly string[]> {
  if (task === undefined || pool === undefined) return [];
  const signal = timeoutSignal(INSPECTION_MS_MAX);
  try {
    const engine = pool.engine(task.nodeId);
    const path = `/containers/${task.status.container?.containerId}/json`;
    const { Image } = await engine.json<{ readonly Image: string }>({ path, signal });
    const image = await engine.json<ImageCommand>({ path: imagePath(Image, '/json'), signal });
    return image.Config.Cmd ?? [];
  } catch {
    return [];
  }
}

function planOneOff(
  view: StoreView,
  request: RunOneOffRequest,
  id: string,
  imageArgs: readonly string[],
): WritePlan<RunOneOffResponse> {
  const service = resolveService(view, request.reference);
  refuseOneOff(service.spec);
  const draft = toOneOffSpec(view, service, request);
  refuseOversizedTask(draft, undefined);
  refuseProblems(validateServiceSpec(draft));
  const own = (findModelTask(view, service)?.spec ?? service.spec.task).container;
  const repeats = repeatsCommand(draft.task.container, own, imageArgs, sharingLabelOf(service.spec) === false);
  const isExclusive = repeats && mustRunAlone(view, service);
  if (isExclusive) refuseSecondCopy(view, service);
  const name = oneOffNameOf(service.spec, isExclusive ? undefined : id.slice(-NAME_ID_LENGTH));
  const spec = normaliseServiceSpec({ ...draft, annotations: { ...draft.annotations, name } });
  checkFormerSpec(view, spec, '');
  const { registryCredentials, formerCredentials, meta } = service;
  const object: Service = {
    ...{ id, meta: EMPTY_META, spec, specVersion: 1, endpoint: { ports: [], virtualIps: [] } },
    ...(registryCredentials && { registryCredentials }),
    ...(formerCredentials && { formerCredentials }),
  };
  const isUnchanged = { kind: 'service', id: service.id, versionIndex: meta.versionIndex } as const;
  return {
    kind: 'change',
    change: {
      preconditions: [isUnchanged, ...filesPresent(view, spec)],
      actions: [{ action: 'create', kind: 'service', object }],
    },
    result: (commit) => ({ service: redactService(objectIn(commit, 'service', id)) }),
  };
}

function mustRunAlone(view: StoreView, service: Service): boolean {
  const { spec } = service;
  const hasData = writesOf(service).length > 0 || unpinnedBindsOf(spec.task).length > 0;
  return runsOnce(service, view.list('service')) || (hasData && !isJob(spec.mode) && sharingLabelOf(spec) !== true);
}

/**
 * Whether a run repeats the service's command, with or without further options. For a service that must never run
 * twice, its image's command counts too. This guards against mistakes: a shell can start anything.
 */
export function repeatsCommand(run: Program, own: Program, imageArgs: readonly string[], isAlone: boolean): boolean {
  const lineOf = (...words: readonly string[]): string =>
    words
      .join(' ')
      .trim()
      .replace(/^\/\S*\//, '');
  const given = lineOf(...run.command, ...run.args);
  if (/(^| )--(help|version)$/.test(given)) return false;
  // An image's entrypoint passes leading options on to its server.
  if (given === '' || given.startsWith('-')) return true;
  const ownLine = lineOf(...own.command, ...own.args);
  const lines = isAlone || ownLine === '' ? [ownLine, lineOf(...imageArgs)] : [ownLine];
  return lines.some((line) => given === line || given.startsWith(`${line} -`));
}

/** Throws RpcError if the service's program is running or about to: in the service, its successor or another run. */
function refuseSecondCopy(view: StoreView, service: Service): void {
  refuseUnresolvedRun(view, service);
  const { name } = service.spec.annotations;
  const rivals = findFellowWriters(view, { before: service, after: service }, view.list('service'))
    .map(({ other }) => other)
    .filter((other) => sharingBetween(service, other)?.allowed === false);
  const runName = oneOffNameOf(service.spec);
  const namesake = view.byName('service', runName);
  if (namesake !== undefined && !isOneOff(namesake)) {
    throw new RpcError(
      'already-exists',
      `This run needs the name "${runName}", which a service has. Rename that service.`,
    );
  }
  const first = namesake ?? [service, ...rivals].find((one) => isActive(view, one));
  if (first === undefined) return;
  throw new RpcError(
    'failed-precondition',
    `This would start the program of ${name} a second time. ${remedyFor(view, first)}`,
  );
}

function isActive(view: StoreView, service: Service): boolean {
  if (view.tasksOfService(service.id).some(({ status }) => !isTerminal(status.state))) return true;
  if (isJob(service.spec.mode)) return service.jobStatus?.runs.some(({ state }) => state === 'running') === true;
  return resolveReplicas(service.spec.mode) !== 0 && !hasCompleted(view, service) && !hasFailed(view, service);
}

function remedyFor(view: StoreView, first: Service): string {
  const { name } = first.spec.annotations;
  if (isOneOff(first)) return `Wait for the one-off run ${name}, or end it with "swarmctl service rm ${name}".`;
  if (runsOnce(first, view.list('service'))) return `Give another command, or wait until ${name} has ended.`;
  return (
    'Two servers on one volume can corrupt its data. Give another command, or first run ' +
    `"swarmctl service scale ${name}=0". If the program allows two writers, give the service the label ` +
    `${SHARE_VOLUMES_LABEL}=true.`
  );
}
