import type { Cluster, NetworkFinding, Node } from '@skep/contracts';
import { withFreshRead } from '@skep/deploy/control';
import {
  describeObstacles,
  ENCRYPTION_STAGE,
  findAwayNodes,
  findNodesBehind,
  hostnameOf,
  isBrokenPath,
  keepsTunnels,
} from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes, READ } from '../../client/listing.ts';
import { describeFinding, findNetworkErrors } from '../../client/network-errors.ts';

/** How long one stage may take. It allows for five repetitions of a WireGuard handshake. */
const STAGE_DEADLINE_MS = 30_000;
/** The leader ends the stages in which it probes the tunnels. This allows for a new leader that starts over. */
const PROBING_DEADLINE_MS = 90_000;
const POLL_PERIOD_MS = 250;

/**
 * Turns the encryption of all traffic between nodes on or off, and returns once every node has confirmed it. Throws
 * CliError `failed` with the nodes that are behind. If the tunnels cannot be made, it withdraws the request.
 */
export async function setEncryption(connection: Connection, terminal: Terminal, enabled: boolean): Promise<void> {
  const wasOff = (await connection.control.getCluster({}, READ)).cluster.encryption?.enabled !== true;
  await request(connection, enabled);
  const nodes = await awaitSwitch(connection, terminal, enabled);
  if (enabled && nodes.length > 1 && !wasOff) await mustCarryTraffic(connection);
  report(terminal, enabled, nodes);
}

function awaitSwitch(connection: Connection, terminal: Terminal, enabled: boolean): Promise<readonly Node[]> {
  const goal = enabled ? ENCRYPTION_STAGE.enforced : ENCRYPTION_STAGE.off;
  const word = enabled ? 'on' : 'off';
  let seen = { stage: -1, atMs: 0 };
  return repeat({ pauseMs: POLL_PERIOD_MS }, async () => {
    const { cluster } = await connection.control.getCluster({}, READ);
    const { encryption, encryptionFailure } = cluster;
    const { nodes } = await listNodes(connection.control);
    const isReversed = (encryption?.enabled ?? false) !== enabled;
    if (isReversed && encryptionFailure !== undefined) {
      await awaitSwitch(connection, terminal, !enabled).catch((error: Error) => warn(terminal, error.message));
      throw new CliError('failed', `Encryption ${enabled ? 'was turned off again' : 'stays on'}. ${encryptionFailure}`);
    }
    if (isReversed) {
      throw new CliError('failed', `Encryption was not turned ${word}, because another command has reversed that.`);
    }
    const stage = encryption?.stage ?? ENCRYPTION_STAGE.off;
    const behind = findNodesBehind(encryption, nodes);
    if ((stage === goal || keepsTunnels(cluster, nodes)) && behind.length === 0) return nodes;
    if (stage !== seen.stage) seen = { stage, atMs: terminal.now() };
    const isProbing = (enabled && stage === ENCRYPTION_STAGE.sending) || behind.length === 0;
    if (terminal.now() - seen.atMs < (isProbing ? PROBING_DEADLINE_MS : STAGE_DEADLINE_MS)) return undefined;
    const why = describeObstacles(behind);
    if (enabled && stage === ENCRYPTION_STAGE.tunnels) {
      await request(connection, false);
      throw new CliError('failed', `Encryption was not turned on, and traffic flows as before. ${why}`);
    }
    const next = 'The cluster continues by itself. See "swarmctl status".';
    throw new CliError('failed', `Encryption is not yet ${word} on every node. ${why} ${next}`);
  });
}

/** Checks the tunnels if encryption was on already, because the leader probes them only while it turns it on. */
async function mustCarryTraffic(connection: Connection): Promise<void> {
  const findBroken = async (): Promise<readonly NetworkFinding[]> =>
    (await findNetworkErrors(connection)).filter(isBrokenPath);
  // Twice, because a busy node can miss the probes of one round.
  const broken = (await findBroken()).length === 0 ? [] : await findBroken();
  if (broken.length === 0) return;
  const lines = ['Encryption is on, but the tunnels do not carry all traffic:', ...broken.map(describeFinding)];
  throw new CliError('failed', lines.join('\n  '));
}

function request({ control }: Connection, encrypt: boolean): Promise<Cluster> {
  return withFreshRead(async () => {
    const { meta, spec } = (await control.getCluster({}, READ)).cluster;
    return (await control.updateCluster({ versionIndex: meta.versionIndex, spec, encrypt }, READ)).cluster;
  });
}

function report(terminal: Terminal, enabled: boolean, nodes: readonly Node[]): void {
  const rest = 'Encrypted networks stay encrypted.';
  printLine(
    terminal.out,
    enabled ? "All containers' traffic between nodes is encrypted." : `Encryption between nodes is off. ${rest}`,
  );
  const away = findAwayNodes(nodes).map(hostnameOf);
  if (away.length === 0) return;
  warn(terminal, `These nodes may not reach the others until their workers reconnect: ${away.join(', ')}.`);
}
