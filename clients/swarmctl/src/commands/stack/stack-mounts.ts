// Decides what a stack's bind mounts become, from the project's folder and the cluster. See decision 43.
import type { HostPathFinding } from '@skep/contracts';
import { DeployError, type Problem } from '@skep/deploy';
import { listNodes, listServices, listTasks, READ } from '@skep/deploy/control';
import { isCheckablePath, isSystemPath } from '@skep/objects';
import { failedWith } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, isRemote } from '../../client/connection.ts';
import { deliver, findConflicts, reviseDeliveries } from '../../project/deliveries.ts';
import { planHostPaths } from '../../project/host-paths.ts';
import { chooseModes, formerHostPaths } from '../../project/mount-modes.ts';
import { type MountFacts, MountPlan } from '../../project/mount-plan.ts';
import { ProjectDisk } from '../../project/project-disk.ts';
import { planProjectFiles } from '../../project/project-files.ts';
import type { StackInput } from './stack-input.ts';
import { describeFiles } from '../../project/project-use.ts';

export interface MountFlags {
  readonly sendFiles?: boolean;
  readonly overwrite?: readonly string[];
  readonly quiet?: boolean;
  readonly format?: string;
  /** Not a flag: `stack plan` sets it. */
  readonly isPlan?: boolean;
  /** Not a flag: an import compares the project's files with the server's, and may leave some out. */
  readonly revise?: (plan: MountPlan) => Promise<void>;
}

export interface MountedStack {
  readonly input: StackInput;
  readonly problems: readonly Problem[];
  /** Sends the files, and pins the host paths. Throws DeployError first if an edit cannot be applied. */
  readonly prepare?: () => Promise<void>;
  /** After the deploy: the edits that were not applied, because a container wrote there in the meantime. */
  readonly findLateConflicts?: (() => Promise<readonly Problem[]>) | undefined;
}

export async function planMounts(
  connection: Connection,
  input: StackInput,
  flags: MountFlags,
  terminal: Terminal,
): Promise<MountedStack> {
  const cluster = await readCluster(connection, input.stack);
  const isOnNode = !isRemote(connection.address);
  const { stack, folders, hostMounts, defined } = input;
  const specs = new Map(defined.services.map(({ spec }) => [spec.annotations.name, spec]));
  const withSteps = defined.services.flatMap(({ spec, preStart }) => (preStart ? spec.annotations.name : []));
  const plan = new MountPlan({ ...cluster, stack, folders, specs, withSteps });
  const onNodes = hostMounts.filter((use) => isOnNode || use.path === use.source).map(({ source }) => source);
  const findings = await inspect(connection, [...onNodes, ...formerHostPaths(plan, hostMounts).values()]);
  const { hostPaths, projectFiles } = chooseModes(plan, hostMounts, {
    isOnNode,
    findings,
    sendsFiles: flags.sendFiles === true,
  });
  const disk = new ProjectDisk(folders);
  await planProjectFiles(plan, disk, projectFiles, flags.overwrite ?? []);
  if (plan.problems.length === 0) await reviseDeliveries(connection, plan, disk);
  if (plan.problems.length === 0) await flags.revise?.(plan);
  planHostPaths(plan, hostPaths, findings);
  for (const use of hostMounts) {
    if (!plan.hasSteps(use) || use.readOnly || plan.claims(use) || isSystemPath(use.source)) continue;
    plan.warnOnce(
      use,
      `pre_start runs on one node, and ${use.path} is not pinned, so other copies lack its changes. Set "x-pin: true"`,
    );
  }
  const say = (text: string): void =>
    void (flags.quiet || printLine(flags.isPlan && flags.format !== 'json' ? terminal.out : terminal.err, text));
  const lines = plan.problems.length > 0 ? [] : plan.lines.filter(({ isNew }) => isNew || flags.isPlan);
  for (const text of lines.map((line) => line.text).sort()) say(`mount of ${text}`);
  for (const line of plan.warnings) input.onWarning(line, plan.standing.get(line));
  const compare = (grants: boolean): Promise<readonly Problem[]> =>
    findConflicts(connection, plan, { grants, warn: (text) => warn(terminal, text) });
  if (flags.isPlan && plan.problems.length === 0) plan.problems.push(...(await compare(false)));
  const services = defined.services.map((one) => ({
    ...one,
    spec: plan.specOf({ service: one.spec.annotations.name }),
  }));
  const prepare = async (): Promise<void> => {
    const conflicts = await compare(true);
    if (conflicts.length > 0) throw new DeployError(conflicts);
    const sent = await deliver(connection, plan, disk, (text) => warn(terminal, text));
    if (sent.length > 0) say(`sent ${describeFiles(sent)}`);
    for (const [name, adoption] of plan.adoptions) await connection.volumePins.adoptVolume({ name, ...adoption }, READ);
  };
  return {
    input: { ...input, defined: { ...defined, services } },
    problems: plan.problems,
    prepare,
    findLateConflicts: () => compare(false),
  };
}

async function readCluster(
  { control, volumePins }: Connection,
  stack: string,
): Promise<Pick<MountFacts, 'running' | 'tasks' | 'nodes' | 'volumes'>> {
  const [{ nodes }, listed] = await Promise.all([listNodes(control), listServices(control, { stack })]);
  const services = listed.map(({ service }) => service);
  const running = new Map(services.map(({ spec }) => [spec.annotations.name, spec]));
  const [tasks, { volumes }] = await Promise.all([
    services.length === 0 ? [] : listTasks(control, { services: services.map(({ id }) => id) }),
    volumePins.listLocalVolumes({ names: [], withSizes: false }, READ),
  ]);
  return { running, nodes, tasks, volumes };
}

/** What the nodes have at these paths. Empty for users other than admins, who may not add a bind mount anyway. */
async function inspect({ volumePins }: Connection, all: readonly string[]): Promise<readonly HostPathFinding[]> {
  const paths = [...new Set(all)].filter(isCheckablePath);
  try {
    return paths.length === 0 ? [] : (await volumePins.inspectHostPaths({ paths }, READ)).findings;
  } catch (error) {
    if (failedWith(error, 'permission-denied')) return [];
    throw error;
  }
}
