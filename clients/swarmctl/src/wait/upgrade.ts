import type { Upgrade, UpgradePhase } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { failedPathLines } from '../output/services/failed-paths.ts';
import { describeSuspect, NotConverged } from './not-converged.ts';
import { poll } from './poll.ts';

/** The leader goes on by itself, so the client outlasts a long election. */
const SILENCE_MS_MAX = 2 * 60_000;

const PHASES: Readonly<Record<Exclude<UpgradePhase, 'ended'>, string>> = {
  fetching: 'fetching the images',
  closing: 'showing the maintenance page',
  'backing-up': 'backing up',
  releasing: 'releasing',
  'rolling-back': 'the release has failed; rolling back',
  restoring: 'the release has failed; restoring the backup',
};

/** Shows the upgrade's phases, and resolves with it once it has ended. Throws NotConverged if that is not known. */
export function awaitUpgrade(
  { upgrades }: Connection,
  { stack, id, isQuiet }: { readonly stack: string; readonly id: string; readonly isQuiet: boolean },
  terminal: Terminal,
): Promise<Upgrade> {
  let shown: UpgradePhase | undefined;
  return poll(terminal, SILENCE_MS_MAX, async () => {
    const { upgrade } = await upgrades.getUpgrade({ stack }, READ);
    if (upgrade?.id !== id) throw new NotConverged(`Stack ${stack} was removed, or upgraded again.`, 'superseded');
    if (upgrade.phase === 'ended') return upgrade;
    if (upgrade.phase !== shown && !isQuiet) printLine(terminal.err, `${stack}: ${PHASES[upgrade.phase]}`);
    shown = upgrade.phase;
    return undefined;
  }).catch((error: unknown) => {
    if (!(error instanceof NotConverged) || error.verdict !== 'progressing') throw error;
    throw new NotConverged(`${error.message} The upgrade goes on; follow it with "swarmctl status".`, error.verdict);
  });
}

/** For an upgrade that has not succeeded: the cause, the end of a log, and then where that leaves the stack. */
export async function upgradeFailure(connection: Connection, stack: string, upgrade: Upgrade): Promise<CliError> {
  const { outcome, summary, error, revision } = upgrade;
  const cause = error === '' ? [] : [escapeLine(error)];
  if (outcome === 'not-started') {
    return new CliError('failed', [...cause, escapeLine(summary), `No service of ${stack} was changed.`].join('\n'));
  }
  const { revisions } = await connection.stacks.listRevisions({ stack }, READ);
  const { failedPaths, suspectTaskId } = revisions.find(({ number }) => number === revision) ?? {};
  const evidence = [...failedPathLines(failedPaths), ...(await describeSuspect(connection, suspectTaskId))];
  return new CliError('not-converged', [...cause, ...evidence, escapeLine(summary)].join('\n'));
}
