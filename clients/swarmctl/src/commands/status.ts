import { compareText, nameSome } from '@skep/base';
import type {
  Activity,
  GetManagerStatusResponse,
  MaintenanceSummary,
  Node,
  Problem,
  ServiceStatus,
} from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { listNodes, listServices, READ } from '../client/listing.ts';
import { describeAge } from '../output/formatting/age.ts';
import { checkFormat, printJson } from '../output/formatting/format.ts';
import { runsWorker } from '../output/cluster/node-rows.ts';
import { renderPairs } from '../output/formatting/table.ts';

/** What fits on a screen. */
const PROBLEMS_SHOWN_MAX = 8;
const EFFECTS_SHOWN_MAX = 3;
const NODES_NAMED_MAX = 5;
const RANGES_NAMED_MAX = 3;

interface StatusFlags {
  readonly format?: string;
  readonly all?: boolean;
}

/** `swarmctl status` */
export function addStatus(program: Command, terminal: Terminal): void {
  const command = program
    .command('status')
    .description("Show the cluster's problems, work in progress and a summary")
    .option('-a, --all', 'Show every problem in full')
    .option('--format <format>', 'Output format: table or json')
    .addHelpText('after', '\nExits with 3 if there is a problem. Also works while the cluster has no leader.');
  addHostFlag(command);
  command.action(async (flags: StatusFlags) => {
    checkFormat(flags);
    const endpoint = { ...addressFor(command, terminal), onStaleRead: () => undefined };
    const [listed, managers, { nodes }, services] = await withConnection(endpoint, ({ control, problems }) =>
      Promise.all([
        problems.listProblems({}, READ),
        control.getManagerStatus({}, READ),
        listNodes(control),
        listServices(control),
      ]),
    );
    const { problems, activities, maintenances, unscheduledVolumeCount = 0 } = listed;
    const summary = summarise(
      managers,
      nodes,
      services.map(({ status }) => status),
      unscheduledVolumeCount,
      { outdatedServices: listed.outdatedServiceCount ?? 0, uncheckedServices: listed.uncheckedServiceCount ?? 0 },
    );
    const inProgress = activities?.items ?? [];
    const maintenance = maintenances?.items ?? [];
    if (flags.format === 'json') printJson(terminal.out, { problems, inProgress, maintenance, ...summary });
    else {
      for (const line of problemLines(problems, flags.all === true)) printLine(terminal.out, line);
      for (const line of maintenanceLines(maintenance, terminal.now())) printLine(terminal.out, line);
      for (const line of activityLines(inProgress, flags.all === true, terminal.now())) printLine(terminal.out, line);
      terminal.out.write(describeSummary(summary));
    }
    if (problems.length > 0) throw new CliError('not-converged', '');
  });
}

function problemLines(problems: readonly Problem[], showsAll: boolean): readonly string[] {
  if (problems.length === 0) return ['No problems.', ''];
  const effects = Map.groupBy(problems, ({ causeId }) => (showsAll ? '' : causeId));
  const causes = effects.get('') ?? [];
  const shown = showsAll ? causes : causes.slice(0, PROBLEMS_SHOWN_MAX);
  const lines = shown.flatMap(({ id, severity, title, reason, command }) => {
    const own = effects.get(id) ?? [];
    return [
      `${severity.toUpperCase()}: ${title}`,
      `  ${reason}`,
      ...own.slice(0, EFFECTS_SHOWN_MAX).map((effect) => `  - ${effect.title} (${effect.command})`),
      ...more(own.length - EFFECTS_SHOWN_MAX, '  - '),
      `  Next: ${command}`,
      '',
    ];
  });
  return [...lines, ...more(causes.length - shown.length, '').flatMap((line) => [line, ''])];
}

function activityLines(activities: readonly Activity[], showsAll: boolean, nowMs: number): readonly string[] {
  if (activities.length === 0) return [];
  const shown = showsAll ? activities : activities.slice(0, PROBLEMS_SHOWN_MAX);
  const lines = shown.map(
    ({ title, reason, sinceAtMs }) => `  ${title}: ${reason} (began ${describeAge(sinceAtMs, nowMs)})`,
  );
  return ['In progress:', ...lines, ...more(activities.length - shown.length, '  '), ''];
}

function maintenanceLines(maintenances: readonly MaintenanceSummary[], nowMs: number): readonly string[] {
  if (maintenances.length === 0) return [];
  const lines = maintenances.map(({ stack, sinceAtMs, allowedAddresses }) => {
    const except = allowedAddresses.length === 0 ? '' : `, except to ${nameSome(allowedAddresses, RANGES_NAMED_MAX)}`;
    return `  ${stack}: its routes answer 503${except} (began ${describeAge(sinceAtMs, nowMs)})`;
  });
  return ['In maintenance:', ...lines, '  To end it: swarmctl stack maintenance off STACK', ''];
}

function more(count: number, indent: string): readonly string[] {
  return count > 0 ? [`${indent}and ${count} more; see "swarmctl status --all"`] : [];
}

export interface Summary {
  readonly managers: { readonly reachable: number; readonly total: number; readonly leader: string };
  readonly nodes: { readonly ready: number; readonly total: number };
  readonly services: { readonly total: number };
  readonly tasks: { readonly running: number; readonly unknown: number; readonly desired: number };
  readonly volumes: { readonly withoutBackupSchedule: number };
  readonly images: { readonly outdatedServices: number; readonly uncheckedServices: number };
  /** The host names by Skep's version. The version is empty for workers that do not report it. */
  readonly versions: readonly { readonly version: string; readonly nodes: readonly string[] }[];
  /** Host names. */
  readonly rebootRequired: readonly string[];
}

export function summarise(
  { members, leaderRaftId }: GetManagerStatusResponse,
  nodes: readonly Node[],
  statuses: readonly ServiceStatus[],
  withoutBackupSchedule: number,
  images: Summary['images'] = { outdatedServices: 0, uncheckedServices: 0 },
): Summary {
  const leaderId = members.find(({ raftId }) => raftId === leaderRaftId)?.nodeId;
  const leader = nodes.find(({ id }) => id === leaderId);
  const workers = nodes.filter(
    ({ status, manager }) => status.address !== '' || status.state === 'ready' || manager === undefined,
  );
  const lasting = statuses.filter(({ completedTasks }) => completedTasks === undefined);
  const byVersion = Map.groupBy(nodes.filter(runsWorker), ({ description }) => description?.skepVersion ?? '');
  const namesOf = (some: readonly Node[]): readonly string[] => some.map(hostnameOf).sort(compareText);
  return {
    managers: {
      reachable: members.filter(({ reachability }) => reachability === 'reachable').length,
      total: members.length,
      leader: leader === undefined ? '' : hostnameOf(leader),
    },
    nodes: { ready: workers.filter(({ status }) => status.state === 'ready').length, total: workers.length },
    services: { total: statuses.length },
    tasks: {
      running: lasting.reduce((sum, { runningTasks, unknownTasks = 0 }) => sum + runningTasks - unknownTasks, 0),
      unknown: lasting.reduce((sum, { unknownTasks = 0 }) => sum + unknownTasks, 0),
      desired: lasting.reduce((sum, { desiredTasks }) => sum + desiredTasks, 0),
    },
    volumes: { withoutBackupSchedule },
    versions: [...byVersion]
      .map(([version, some]) => ({ version, nodes: namesOf(some) }))
      .sort((a, b) => compareText(a.version, b.version)),
    images,
    rebootRequired: namesOf(nodes.filter(({ description }) => description?.rebootRequired === true)),
  };
}

export function describeSummary({
  managers,
  nodes,
  services,
  tasks,
  volumes,
  images: { outdatedServices, uncheckedServices },
  versions,
  rebootRequired,
}: Summary): string {
  const places = versions.map(
    ({ version, nodes: names }) => `${version || 'not reported'} on ${nameSome(names, NODES_NAMED_MAX)}`,
  );
  const toReboot = nameSome(rebootRequired, NODES_NAMED_MAX);
  const reboot = `required on ${toReboot}; run "swarmctl cluster reboot --if-required"`;
  const images = [
    ...(outdatedServices > 0 ? [`${outdatedServices} outdated`] : []),
    ...(uncheckedServices > 0 ? [`${uncheckedServices} could not be checked`] : []),
  ];
  const unknown = tasks.unknown === 0 ? '' : ` and ${tasks.unknown} unknown`;
  const count = volumes.withoutBackupSchedule;
  const leader = managers.leader === '' ? 'no leader' : `leader ${managers.leader}`;
  const risk = managers.total === 2 ? '; changes stop if either fails, so add a third' : '';
  return renderPairs([
    ['Managers', `${managers.reachable} of ${managers.total} reachable, ${leader}${risk}`],
    ['Nodes', `${nodes.ready} of ${nodes.total} ready`],
    ['Services', `${services.total}, with ${tasks.running} of ${tasks.desired} tasks running${unknown}`],
    ['Volumes', count === 0 ? undefined : `${count} without a backup schedule; see "swarmctl volume ls"`],
    ['Images', images.length === 0 ? undefined : `${images.join(', ')}; see "swarmctl image outdated"`],
    ['Versions', places.length > 1 ? places.join('; ') : undefined],
    ['Reboot', rebootRequired.length > 0 ? reboot : undefined],
  ]);
}
