import { readFileSync } from 'node:fs';
import type { Task } from '@skep/contracts';
import { PLAN_DEADLINE_MS } from '@skep/deploy/control';
import { hostnameOf, isJob, isTerminal } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { describeFinding, findNetworkErrors } from '../client/network-errors.ts';
import { listNodeWork } from '../client/node-work.ts';
import { SshError } from '../ssh/root-process.ts';
import { quote } from '../ssh/root-shell.ts';
import { findClusterObstacles, readHealth } from './cluster-health.ts';
import { endEvacuation, evacuate, outagesOf } from './evacuate.ts';
import { untilAptIsFree } from './install.ts';
import type { Target } from './machine.ts';
import { CACHE, REBOOT_NOTE } from './machine-facts.ts';
import type { Operation, RollingOptions, Survey } from './rolling.ts';
import { waitUntil } from './steps.ts';

/** "ufw limit" refuses the sixth connection in 30 s, and counts a refused one twice. At this pace a block ends. */
const LOGIN_PERIOD_MS = 11_000;
/** The time limit of the checks right before a reboot. It is far less than the evacuation mark then lasts. */
const LAST_CHECK_MS = 60_000;
const LIST_OWN_CONTAINERS = `timeout 10 docker ps --format '{{.Label "com.docker.swarm.task.id"}}/{{.Names}}' |
  sed -n 's,^/,,p'`;

export interface RebootOptions extends RollingOptions {
  readonly isOnlyIfRequired: boolean;
}

/** The machines to reboot. After an unfinished reboot of all, those with a new boot ID need no second one. */
export function selectForReboot(targets: readonly Target[], isOnlyIfRequired: boolean): readonly Target[] {
  const before = targets.flatMap(({ facts }) => facts.rebootingFrom);
  const isDue = (bootId: string): boolean => !isOnlyIfRequired && (before.length === 0 || before.includes(bootId));
  return targets.filter(({ facts }) => facts.isRebootRequired || isDue(facts.bootId));
}

export function planReboot({ targets }: Survey, options: RebootOptions): Operation {
  const { isOnlyIfRequired, progress } = options;
  const pending = selectForReboot(targets, isOnlyIfRequired);
  for (const target of pending) mustBeRebootable(target);
  const isContinued = !isOnlyIfRequired && targets.some(({ facts }) => facts.rebootingFrom.length > 0);
  const done = targets.filter((target) => !pending.includes(target)).map(({ name }) => name);
  if (isContinued) progress.note(`Continuing an unfinished reboot. Already rebooted: ${done.join(', ') || 'none'}.`);
  const rebootedFrom = new Set<string | undefined>();
  const onAll = async (what: string, script: string): Promise<void> => {
    for (const { machine } of isOnlyIfRequired ? [] : targets) await machine.run(what, script);
  };
  return {
    noun: 'reboot',
    pending,
    describe: (target, connection) => describeReboot(target, connection, options),
    check: async (connection, { nodes }) => {
      // Until its new worker has registered, the cluster may describe a machine as it was.
      const late = nodes.filter(({ description }) => rebootedFrom.has(description?.bootId));
      if (late.length > 0) return late.map((node) => `The worker on ${hostnameOf(node)} has not registered.`);
      // A reboot can load a firewall that closes a port. The next machine's tasks must not move behind it.
      return (await findNetworkErrors(connection)).filter(({ peerNodeId }) => peerNodeId !== '').map(describeFinding);
    },
    prepare: () => {
      const bootIds = quote(pending.map(({ facts }) => facts.bootId).join(' '));
      return onAll('note the reboot', `mkdir -p ${CACHE}; echo ${bootIds} > ${REBOOT_NOTE}; sync ${REBOOT_NOTE}`);
    },
    act: async (target) => {
      rebootedFrom.add(target.facts.bootId);
      // It may have been on its way down when this command began.
      if ((await target.machine.readFacts()).bootId === target.facts.bootId) await rebootMachine(target, options);
    },
    finish: async (connection) => {
      await onAll('note the end of the reboot', `rm -f ${REBOOT_NOTE}`);
      if (pending.length === 0) return ['No machine needed a reboot.'];
      return [`Rebooted ${pending.length} of ${targets.length} machines.`, ...(await rebalanceAdvice(connection))];
    },
  };
}

async function describeReboot(
  { node, machine }: Target,
  connection: Connection,
  { ignored }: RebootOptions,
): Promise<readonly string[]> {
  const outages = await outagesOf(connection, node.id);
  const jobs = await findRunningJobs(connection, node.id);
  const containers = (await machine.attempt(LIST_OWN_CONTAINERS)).stdout.split('\n').filter(Boolean);
  return [
    'reboot',
    ...outages.map(({ service, reason }) => `${service} will be down: ${reason}.`),
    ...jobs.map(
      (job) => `Job ${job} runs here. ${ignored.includes(job) ? 'It will be stopped' : 'The reboot waits for it'}.`,
    ),
    ...containers.map((container) => `Container ${container} will be down: it is not a task, so it cannot move.`),
  ];
}

/** The names of the jobs that have an unfinished task on a node, and of the services that would not start again. */
async function findRunningJobs(connection: Connection, nodeId: string): Promise<readonly string[]> {
  const isUnfinished = ({ status }: Task): boolean => !isTerminal(status.state) && status.state !== 'ready';
  return (await listNodeWork(connection, nodeId))
    .filter(
      ({ service, tasks, isUnrepeatable }) => isUnrepeatable || (isJob(service.spec.mode) && tasks.some(isUnfinished)),
    )
    .map(({ service }) => service.spec.annotations.name);
}

function mustBeRebootable({ name, facts }: Target): void {
  if (!facts.hasSystemd)
    throw new CliError('failed', `Node ${name} does not run systemd. Drain and reboot it by hand.`);
  if (facts.bootId === ownBootId()) {
    const remedy = 'Run it on a machine outside the cluster.';
    throw new CliError('usage', `This command runs on node ${name}, and would not survive its reboot. ${remedy}`);
  }
}

function ownBootId(): string | undefined {
  return process.platform === 'linux' ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : undefined;
}

async function rebootMachine({ node, name, machine, facts }: Target, options: RebootOptions): Promise<void> {
  const { endpoint, progress, timeoutMs, ignored } = options;
  const report = (line: string): void => progress.note(`${name}: ${line}`);
  await withConnection(endpoint, async (connection) => {
    const hasWorker = node.status.address !== '';
    const failure = (missing: string): CliError =>
      new CliError('not-converged', `The cluster cannot spare ${name} now:\n${missing}`);
    const findJobs = async (): Promise<readonly string[]> =>
      (await findRunningJobs(connection, node.id))
        .filter((job) => !ignored.includes(job))
        .map((job) => `Job ${job} runs there.\nTo stop it with the reboot, add --ignore-service ${job}.`);
    await waitUntil(options, { subject: name, failure, look: findJobs });
    if (hasWorker) await evacuate(connection, node.id, { timeoutMs, report, ignored });
    try {
      // The evacuation may have taken minutes.
      const steps = { progress, timeoutMs: Math.min(timeoutMs, LAST_CHECK_MS) };
      await untilAptIsFree(machine, name, steps);
      await waitUntil(steps, {
        subject: name,
        failure,
        look: async () => [...findClusterObstacles(await readHealth(connection)), ...(await findJobs())],
      });
      report('rebooting');
      await machine.run('start the reboot', 'systemctl reboot');
    } catch (error) {
      // The shutdown may end the connection before the answer.
      if (error instanceof SshError && error.stage === 'lost') return;
      if (hasWorker) await endEvacuation(connection, node.id);
      throw error;
    }
  });
  await waitUntil(options, {
    subject: name,
    pollMs: LOGIN_PERIOD_MS,
    look: async () => {
      machine.hangUp();
      const script = 'cat /proc/sys/kernel/random/boot_id';
      const now = await machine.attempt(script, { mayBeDown: true }).catch((error: unknown) => {
        if (!(error instanceof SshError)) throw error;
      });
      if (now === undefined || now.code !== 0) return ['It does not answer over SSH.'];
      return now.stdout.trim() === facts.bootId ? ['It has not shut down.'] : [];
    },
    failure: (missing) => new CliError('failed', `${name} has not come back:\n${missing}\nLook at its console.`),
  });
}

async function rebalanceAdvice({ control }: Connection): Promise<readonly string[]> {
  const plan = await control.planChanges({ changes: [{ kind: 'rebalancing' }] }, { deadlineMs: PLAN_DEADLINE_MS });
  const isUneven = plan.services.some(({ tasks }) => tasks.some(({ deed }) => deed === 'move'));
  return isUneven ? ['To spread the tasks again, run "swarmctl cluster rebalance".'] : [];
}
