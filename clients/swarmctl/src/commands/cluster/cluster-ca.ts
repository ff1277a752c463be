import { nameSome } from '@skep/base';
import type { Cluster, Node, RootRotation } from '@skep/contracts';
import { type RotationWait, rotationWaitOf } from '@skep/objects';
import { isTransient } from '@skep/ports';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';

interface CaFlags {
  readonly rotate?: boolean;
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

type Report = (...lines: readonly string[]) => void;

const POLL_PERIOD_MS = 1_000;
/** Polls in a row that may fail, as during an election. */
const FAILED_POLLS_MAX = 30;
const NAMES_SHOWN_MAX = 10;

const REMOVE = 'remove it with "swarmctl node rm --force"';
const WAITS: readonly (readonly [RotationWait, string])[] = [
  ['manager', `the manager has not switched yet. If it is down, start it, or demote it and ${REMOVE}`],
  ['offline', `the worker is not connected. If this lasts, start it, or ${REMOVE}`],
  ['renewal', "the worker has not renewed its certificate yet. If this lasts, see the worker's log"],
];

const HELP = `
A rotation gives every node a new key and replaces both join tokens. Tasks and users' bundles are not affected. It waits
for every node, and continues if this command is interrupted. Progress goes to standard error, also without --rotate.

Examples:
  swarmctl cluster ca > root.crt
  swarmctl cluster ca --rotate`;

/** `swarmctl cluster ca` */
export function addClusterCa(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ca')
    .description('Print or rotate the root certificate')
    .option('--rotate', 'Replace the root, and the certificates of all nodes')
    .option('-d, --detach', 'Do not wait for the rotation to finish')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (flags: CaFlags) => {
    if (flags.detach === true && flags.rotate !== true) {
      throw new CliError('usage', '--detach applies only to a rotation. Add --rotate, or leave it out.');
    }
    const report: Report = (...lines) => {
      if (flags.quiet !== true) for (const line of lines) printLine(terminal.err, line);
    };
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      let { cluster } = await (flags.rotate === true ? control.rotateRoot({}, READ) : control.getCluster({}, READ));
      const { rotation } = cluster.rootCa;
      if (flags.detach === true) return report('The rotation has started. Check it with "swarmctl cluster ca".');
      if (rotation !== undefined && flags.rotate === true) {
        cluster = await follow(control, rotation.digest, report);
        report('The root was rotated. Both join tokens are new.');
      } else if (rotation !== undefined) {
        report(...describeRotation(rotation, (await listNodes(control)).nodes));
      }
      for (const line of cluster.rootCa.certificate.trimEnd().split('\n')) printLine(terminal.out, line);
    });
  });
}

/** Reports each change of progress. Resolves with the cluster once this rotation is over. */
function follow(control: Connection['control'], digest: string, report: Report): Promise<Cluster> {
  let shown = '';
  let failures = 0;
  return repeat({ pauseMs: POLL_PERIOD_MS }, async () => {
    try {
      const { cluster } = await control.getCluster({}, READ);
      const { rotation } = cluster.rootCa;
      if (rotation?.digest !== digest) return cluster;
      const progress = describeRotation(rotation, (await listNodes(control)).nodes);
      if (progress.join() !== shown) report(...progress);
      shown = progress.join();
      failures = 0;
    } catch (error) {
      failures += 1;
      if (!isTransient(error) || failures === FAILED_POLLS_MAX) throw error;
      if (failures === 1) report('The cluster does not answer. The rotation continues as soon as there is a leader.');
    }
    return undefined;
  });
}

function describeRotation(rotation: RootRotation, nodes: readonly Node[]): readonly string[] {
  const waiting = Map.groupBy(nodes, (node) => rotationWaitOf(node, rotation));
  const nameOf = nodeNamer(nodes);
  const lines = WAITS.flatMap(([wait, text]) => {
    const names = (waiting.get(wait) ?? []).map(({ id }) => nameOf(id)).sort();
    // Until the rotation renews workers, those that await renewal only wait for the managers, and are not named.
    if (names.length === 0 || (wait === 'renewal' && !rotation.renewsWorkers)) return [];
    return [`  Waiting for ${nameSome(names, NAMES_SHOWN_MAX)}: ${text}.`];
  });
  return [`Rotating the root: ${waiting.get(undefined)?.length ?? 0} of ${nodes.length} nodes done`, ...lines];
}
