import { parseDuration } from '@skep/compose/values';
import type { DiagnoseNetworkResponse, NetworkFinding } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { READ } from '../client/listing.ts';
import { volumeFindings } from '../output/volumes/volume-findings.ts';
import { checkFormat, printJson } from '../output/formatting/format.ts';
import { describeDiagnosis } from '../output/cluster/diagnosis-description.ts';
import { accept } from '../spec/flag-reader.ts';
import { repeatable } from '../spec/service-flags.ts';
import type { Terminal } from '../cli/terminal.ts';

/** The call's deadline is DEADLINE_FACTOR times the probe duration plus this margin, so that the leader can answer. */
const GRACE_MS = 15_000;
const DEADLINE_FACTOR = 3;

interface DoctorFlags {
  readonly node?: readonly string[];
  readonly duration: string;
  readonly format?: string;
}

const NETWORK_HELP = `
Between nodes, checks the tunnels in both directions (small packets, full-size packets and TCP), checksums, MTUs,
manager ports and clocks. On each node, checks rules, kernel settings, the advertised address, firewalls and the DNS
server. From running containers, checks peers on other nodes, name resolution and isolation from other networks.
If the cluster is encrypted, checks both WireGuard ports and shows each pair's last handshake.

Exit codes: 0 if no errors were found (warnings are possible), 1 otherwise.

Examples:
  swarmctl doctor network
  swarmctl doctor network --node worker-1 --node worker-2 --duration 10s
  swarmctl doctor network --format json | jq '.findings[].remedy'`;

const ALL_HELP = `
On every node that runs a worker, checks the Docker Engine and its version, required programs, kernel modules, disk
space and certificates. Shows where rsync and restic are missing, and where a proxy node has no usable HAProxy. Lists
missing volumes and stale copies. Also runs all checks of "swarmctl doctor network".

Exit codes: 0 if no errors were found (warnings are possible), 1 otherwise.

Examples:
  swarmctl doctor
  swarmctl doctor --node worker-1 --format json`;

/** `swarmctl doctor …` */
export function addDoctor(program: Command, terminal: Terminal): void {
  const doctor = program.command('doctor').description('Diagnose node and network problems');
  const all = doctor.command('all', { isDefault: true }).description('Run all checks (default)');
  const network = doctor.command('network').description('Check the network between nodes and between containers');
  addChecks(all.addHelpText('after', ALL_HELP), { systemChecks: true }, terminal);
  addChecks(network.addHelpText('after', NETWORK_HELP), {}, terminal);
  doctor.addHelpText('after', ALL_HELP);
}

function addChecks(command: Command, scope: { readonly systemChecks?: true }, terminal: Terminal): void {
  command
    .addOption(repeatable('--node <node>', 'Only check this node, by hostname or ID'))
    .option('--duration <time>', 'How long to send probes, from 500ms to 30s', '3s')
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.action(async (flags: DoctorFlags) => {
    checkFormat(flags);
    const durationMs = accept('duration', flags.duration, parseDuration(flags.duration));
    await withConnection(addressFor(command, terminal), async (connection) => {
      const answer = await connection.control.diagnoseNetwork(
        { durationMs, nodes: flags.node ?? [], ...scope },
        { deadlineMs: durationMs * DEADLINE_FACTOR + GRACE_MS },
      );
      const found = scope.systemChecks
        ? await withVolumeFindings(withSkippedChecks(answer), connection, { flags, nowMs: terminal.now() })
        : answer;
      if (flags.format === 'json') printJson(terminal.out, found);
      else terminal.out.write(describeDiagnosis(found));
      const errors = errorCount(found);
      if (errors > 0) throw new CliError('failed', errors === 1 ? '1 error found.' : `${errors} errors found.`);
    });
  });
}

async function withVolumeFindings(
  answer: DiagnoseNetworkResponse,
  connection: Connection,
  { flags, nowMs }: { readonly flags: DoctorFlags; readonly nowMs: number },
): Promise<DiagnoseNetworkResponse> {
  const { volumes } = await connection.volumePins.listLocalVolumes({ names: [], withSizes: false }, READ);
  // Measuring is slow, and only stale copies are reported with their size.
  const names = volumes.filter(({ copies }) => copies.some(({ stale }) => stale)).map(({ name }) => name);
  const measured =
    names.length === 0 ? [] : (await connection.volumePins.listLocalVolumes({ names, withSizes: true }, READ)).volumes;
  const latest = new Map([...volumes, ...measured].map((volume) => [volume.name, volume]));
  const asked = new Set(answer.nodes.map(({ nodeId }) => nodeId));
  const added = volumeFindings([...latest.values()], nowMs).filter(({ nodeId }) => !flags.node || asked.has(nodeId));
  const findings = [...answer.findings, ...added].sort(
    (a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'),
  );
  return { ...answer, findings };
}

/** Adds a warning if nothing was checked. */
function withSkippedChecks(answer: DiagnoseNetworkResponse): DiagnoseNetworkResponse {
  if (answer.nodes.length > 0) return answer;
  const skipped: NetworkFinding = {
    ...{ code: 'checks-skipped', severity: 'warning', nodeId: '', peerNodeId: '' },
    message: 'Nothing was checked: no node runs a worker.',
    remedy: 'Start skep-worker on a node, or join one.',
  };
  return { ...answer, findings: [...answer.findings, skipped] };
}

function errorCount({ findings }: DiagnoseNetworkResponse): number {
  return findings.filter(({ severity }) => severity === 'error').length;
}
