// Which published ports accept connections. A connection from outside would not tell: this machine may not reach the
// node, and docker-proxy accepts one for a closed port too. So the node lists the sockets of each container.
import { createHash } from 'node:crypto';
import type { ServiceSpec } from '@skep/contracts';
import { runHelper } from '@skep/helper-containers';
import { durationText, resolvePort, SERVICE_NAME_LABEL } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { get } from '../engines.ts';
import { oldPortsOf } from './differences.ts';
import { containersOf, type ProjectFacts } from './plan.ts';
import type { ComposeProject, ContainerJson, ListedContainer } from './project.ts';
import type { OpenPorts } from './record.ts';
import type { ImportContext } from './survey.ts';

/** Each look starts a helper container. */
const POLL_MS = 1_000;
const LOOK_DEADLINE_MS = 60_000;
/** A line of /proc/PID/net/tcp or tcp6 in the state LISTEN, after the file's name. See proc_net(5). */
const LISTENER = /(?<pid>\d+)\/net\/tcp6?: *\d+: (?<address>\w+):(?<port>\w+) \S+ 0A /g;
/** 127.0.0.0/8, also mapped to IPv6, and ::1, as a little-endian kernel prints them. No published port leads there. */
const LOOPBACK = /^(0{16}FFFF0000)?\w{6}7F$|^0{24}01000000$/;

interface Listener {
  readonly pid: number;
  readonly port: number;
}

interface WantedPort {
  readonly service: string;
  readonly port: number;
}

/** The open ports of Compose's containers, with those that an interrupted import found before it stopped them. */
export async function findOpenPorts(project: ComposeProject, before: OpenPorts = {}): Promise<OpenPorts> {
  const published = project.containers.filter((one) => one.State.Running && oldPortsOf(one).length > 0);
  const listeners = await listListeners(project, published);
  const found = { ...before };
  for (const container of published) {
    const { service, State } = container;
    const open = oldPortsOf(container)
      .filter(({ protocol }) => protocol === 'tcp')
      .map(({ targetPort }) => targetPort)
      .filter((target) => listeners.some(({ pid, port }) => pid === State.Pid && port === target));
    found[service] = [...new Set([...(found[service] ?? []), ...open])];
  }
  return found;
}

/** The tasks' ports that stand for the open ones. With --accept-differences, the file may drop or redirect a port. */
export function listWantedPorts(
  project: ProjectFacts,
  specs: readonly ServiceSpec[],
  open: OpenPorts,
): readonly WantedPort[] {
  return specs.flatMap((spec) => {
    const service = spec.annotations.name;
    const old = containersOf(project, spec)
      .flatMap(oldPortsOf)
      .filter(({ protocol, targetPort }) => protocol === 'tcp' && open[service]?.includes(targetPort));
    const ports = (spec.endpoint?.ports ?? [])
      .filter((port) => resolvePort(port).protocol === 'tcp')
      .filter(({ targetPort, publishedPort }) =>
        old.some(
          (one) => one.targetPort === targetPort || (one.publishedPort > 0 && one.publishedPort === publishedPort),
        ),
      );
    return [...new Set(ports.map(({ targetPort }) => targetPort))].map((port) => ({ service, port }));
  });
}

/** Resolves when each port that was open under Compose is open in a task. Throws CliError after the timeout. */
export async function awaitOpenPorts(context: ImportContext, specs: readonly ServiceSpec[]): Promise<void> {
  const { project, records, waiting, report } = context;
  const wanted = listWantedPorts(project, specs, records.record?.openPorts ?? {});
  if (wanted.length === 0) return;
  let isReported = false;
  await repeat({ pauseMs: POLL_MS, timeoutMs: waiting.stallMs || Infinity, tolerates: () => true }, async (isLate) => {
    const tasks = await listTasks(project, wanted);
    const listeners = await listListeners(project, tasks);
    const isOpen = ({ service, port }: WantedPort): boolean =>
      tasks
        .filter(({ Config }) => Config.Labels[SERVICE_NAME_LABEL] === service)
        .some(({ State }) => listeners.some((one) => one.pid === State.Pid && one.port === port));
    const closed = wanted.find((one) => !isOpen(one));
    if (closed === undefined) return true;
    const name = `port ${closed.port} of ${closed.service}`;
    if (!isReported) report(`Waiting for ${name} to accept connections`);
    isReported = true;
    if (!isLate()) return undefined;
    throw new CliError(
      'not-converged',
      `Under Compose, ${name} accepted connections, and after ${durationText(waiting.stallMs)} it still does not. ` +
        'If the service needs longer to start, raise --timeout.',
    );
  });
}

/** During an import, all of the stack's tasks are on the project's node. */
async function listTasks({ engine }: ComposeProject, wanted: readonly WantedPort[]): Promise<readonly ContainerJson[]> {
  const listed = await engine.json<readonly ListedContainer[]>({ path: '/containers/json' });
  const own = listed.filter(({ Labels }) => wanted.some(({ service }) => Labels[SERVICE_NAME_LABEL] === service));
  return Promise.all(own.map(({ Id }) => get<ContainerJson>(engine, `/containers/${Id}/json`)));
}

async function listListeners(
  { name, engine }: ComposeProject,
  containers: readonly ContainerJson[],
): Promise<readonly Listener[]> {
  if (containers.length === 0) return [];
  const tables = containers.flatMap(({ State }) => ['tcp', 'tcp6'].map((table) => `/node/${State.Pid}/net/${table}`));
  const spec = {
    operationId: createHash('sha256').update(name).digest('hex').slice(0, 16),
    role: 'ports',
    programs: ['grep'],
    // A table is missing if its container has just exited, or the kernel has no IPv6.
    command: ['grep', '-Hs', ' 0A ', ...tables],
    binds: [{ source: '/proc', target: '/node' }],
    hostUsers: true,
    isUrgent: true,
  };
  const options = { signal: new AbortController().signal, deadlineMs: LOOK_DEADLINE_MS };
  return parseListeners((await runHelper(engine, spec, options)).stdout);
}

/** The listening sockets in grep's output that other machines can reach. */
export function parseListeners(text: string): readonly Listener[] {
  return [...text.matchAll(LISTENER)].flatMap(({ groups: { pid = '', address = '', port = '' } = {} }) =>
    LOOPBACK.test(address) ? [] : { pid: Number(pid), port: Number.parseInt(port, 16) },
  );
}
