// Reads the project, its node and the cluster, and changes none of them.
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { ServiceSpec } from '@skep/contracts';
import { DeployError, planStack } from '@skep/deploy';
import { IMPORTED_FROM_LABEL, pathWithin } from '@skep/objects';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, isRemote } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import type { StackInput } from '../../commands/stack/stack-input.ts';
import { type RequestFlags, toStackRequest } from '../../commands/stack/stack-request.ts';
import type { Delivery, MountPlan } from '../../project/mount-plan.ts';
import type { WaitOptions } from '../../wait/wait.ts';
import { withNodes } from '../steps.ts';
import { compareDeliveries, compareSecrets, findStrayLogs } from './compare-files.ts';
import { findDifferences } from './differences.ts';
import { measureCopy } from './folder-copy.ts';
import { findTakenNames, type KeptImage, keptImageOf } from './images.ts';
import { containersOf, dataObstacles, describePlan, type ImportPlan, planImport } from './plan.ts';
import type { ComposeProject, EngineMount } from './project.ts';
import type { RecordStore } from './record.ts';

export interface ImportContext {
  readonly connection: Connection;
  readonly terminal: Terminal;
  readonly project: ComposeProject;
  readonly records: RecordStore;
  readonly waiting: WaitOptions;
  readonly report: (line: string) => void;
}

export interface Survey extends ImportPlan {
  readonly input: StackInput;
  /** The deploy request, with `asImporting` applied to its services. */
  readonly request: Awaited<ReturnType<typeof toStackRequest>>;
  readonly images: readonly KeptImage[];
  readonly deliveries: readonly Delivery[];
  readonly lines: readonly string[];
}

export async function survey(context: ImportContext, input: StackInput, flags: RequestFlags): Promise<Survey> {
  const { connection, terminal, records } = context;
  const project = isRemote(connection.address) ? context.project : withRealFolder(context.project, input);
  const images = new Map(project.containers.toReversed().map((one) => [one.service, keptImageOf(input, one)]));
  const files = { differences: [] as readonly string[], deliveries: [] as readonly Delivery[] };
  const revise = async (plan: MountPlan): Promise<void> => {
    files.differences = await compareDeliveries(project, plan);
    files.deliveries = plan.deliveries;
  };
  // The plan says what the mounts become, which is not what they would in a deploy.
  const given = await toStackRequest(
    connection,
    adapt(input, project, images),
    { ...flags, quiet: true, revise },
    terminal,
  );
  const unpulled = [...images.values()].flatMap(({ image, names }) => (names.length > 0 ? image : []));
  const request: Survey['request'] = {
    ...given,
    replacedProject: project.name,
    resolveImage: async (service, current) =>
      unpulled.includes(service.spec.task.container.image)
        ? service
        : ((await given.resolveImage?.(service, current)) ?? service),
  };
  const specs = request.desired.services.map(({ spec }) => spec);
  const plan = planImport(project, specs);
  const kept = specs.flatMap(({ annotations }) => images.get(annotations.name) ?? []);
  const [measured, settings, taken, logs, refusals, { volumes }] = await Promise.all([
    Promise.all(plan.copies.map(async (copy) => [copy, await measureCopy(project.engine, copy)] as const)),
    Promise.all(specs.map((spec) => compareService(project, input, spec, request))),
    findTakenNames(connection, kept),
    Promise.all(project.containers.map((one) => findStrayLogs(project.engine, one))),
    findRefusals(context, request),
    connection.volumePins.listLocalVolumes({ names: [], withSizes: false }, READ),
  ]);
  const earlier = volumes.filter(({ name }) => !records.record?.copies.some(({ volume }) => volume === name));
  const ofData = dataObstacles(project, new Map(measured), earlier, plan.pinned);
  return {
    ...{ ...plan, input, request, deliveries: files.deliveries },
    images: kept,
    differences: [...new Set([...settings.flat(), ...taken, ...files.differences, ...plan.differences])],
    obstacles: [...new Set([...plan.obstacles, ...logs.flat(), ...ofData, ...refusals])],
    lines: describePlan(project, specs, plan, new Map(measured)),
  };
}

/** Compose names a mount's source through the symbolic links by which its folder was reached, and swarmctl does not. */
function withRealFolder(project: ComposeProject, { folders }: StackInput): ComposeProject {
  if (!existsSync(project.folder) || realpathSync(project.folder) !== folders.project) return project;
  const resolve = (mount: EngineMount): EngineMount => {
    const inside = pathWithin(project.folder, mount.Source);
    return inside === undefined ? mount : { ...mount, Source: join(folders.project, inside) };
  };
  return { ...project, containers: project.containers.map((one) => ({ ...one, Mounts: one.Mounts.map(resolve) })) };
}

/** The stack with the project's images, which need no build. */
function adapt(input: StackInput, project: ComposeProject, images: ReadonlyMap<string, KeptImage>): StackInput {
  const services = input.defined.services.map((service) => {
    const { annotations, task } = service.spec;
    const image = images.get(annotations.name)?.image ?? task.container.image;
    const spec = { ...service.spec, task: { ...task, container: { ...task.container, image } } };
    return { ...service, spec: asImporting(spec, project, true) };
  });
  return {
    ...input,
    defined: { ...input.defined, services },
    builds: input.builds.filter(({ service }) => !images.has(service)),
  };
}

/** Adds or removes the constraint to the project's node, and the label that hands over its anonymous volumes. */
export function asImporting(spec: ServiceSpec, project: ComposeProject, adds: boolean): ServiceSpec {
  const { [IMPORTED_FROM_LABEL]: _, ...others } = spec.annotations.labels;
  const ids = containersOf(project, spec).map(({ Id }) => Id);
  const labels = adds ? { ...others, [IMPORTED_FROM_LABEL]: ids.join(' ') } : others;
  return withNodes({ ...spec, annotations: { ...spec.annotations, labels } }, [project.engine.nodeId], adds);
}

async function compareService(
  project: ComposeProject,
  { defined, builds }: StackInput,
  spec: ServiceSpec,
  { desired }: Survey['request'],
): Promise<readonly string[]> {
  const { name } = spec.annotations;
  const [container] = containersOf(project, spec);
  if (container === undefined) return [];
  const written = defined.services.find((one) => one.spec.annotations.name === name)?.spec.task.container.image;
  // Compose's versions differ in the name that they give a build.
  const image = builds.some(({ service }) => service === name) ? undefined : written;
  const secrets = await compareSecrets(project.engine, container, spec, desired.files);
  return [...findDifferences(spec, image, container), ...secrets].map((text) => `${name}: ${text}`);
}

/** What the managers would refuse, or could not start. */
async function findRefusals({ connection, project }: ImportContext, request: Survey['request']): Promise<string[]> {
  try {
    const { waitingTasks } = await planStack(connection.control, request);
    const remedy = 'Check that it is active, and that it meets the constraints and reservations of the file.';
    return waitingTasks === 0 ? [] : [`Node ${project.engine.name} cannot run ${waitingTasks} of the tasks. ${remedy}`];
  } catch (error) {
    if (error instanceof DeployError) return error.problems.map(({ message }) => message);
    throw error;
  }
}
