import { setTimeout as sleep } from 'node:timers/promises';
import { present } from '@skep/compose/values';
import type { Service, StackRevision } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices, READ } from '../../client/listing.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { type ProgressFlags, readProgressFlags, waitForAll, type WaitOptions } from '../../wait/wait.ts';
import { parseRevisionNumber } from './stack-history.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

const POLL_PERIOD_MS = 200;

export const DATA_NOTE = 'Data in volumes is not rolled back, and migrations are neither undone nor run again.';

const HELP = `
Restores the services of an earlier revision, with their images, secrets and configs, and removes services that were
added since. ${DATA_NOTE}
By default it returns to the newest earlier revision that succeeded and was not rolled back itself.

Examples:
  swarmctl stack rollback
  swarmctl stack rollback --to 3 shop`;

/** `swarmctl stack rollback` */
export function addStackRollback(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rollback')
    .description('Return a stack to an earlier revision and wait for it to converge')
    .argument('[stack]', STACK_ARGUMENT)
    .option('--to <number>', 'The revision to restore, from "stack history"');
  addProgressFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: ProgressFlags & { readonly to?: string }) => {
    const waiting = readProgressFlags(flags);
    const toNumber = present('toNumber', parseRevisionNumber('to', flags.to));
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const onBusy = busyNotice(terminal);
      for (;;) {
        const { revision, busyWith } = await connection.stacks.rollBackStack({ stack, ...toNumber }, READ);
        if (busyWith !== undefined) onBusy(busyWith);
        if (revision !== undefined) {
          const { number, restoredNumber = '' } = revision;
          printLine(terminal.out, `Rolling back ${stack} to revision ${restoredNumber}, as revision ${number}.`);
          printLine(terminal.out, DATA_NOTE);
          return waitForRollback(connection, revision, waiting, terminal);
        }
        await sleep(POLL_PERIOD_MS);
      }
    });
  });
}

/** Says once for each other deploy that the command waits for it. */
export function busyNotice(terminal: Terminal): (other: StackRevision) => void {
  let announced = '';
  return ({ id, cause, user, stack }) => {
    if (id === announced) return;
    announced = id;
    printLine(terminal.err, `Waiting for the ${cause} of ${stack}${user === '' ? '' : ` by ${user}`} to end.`);
  };
}

/** Waits until the leader has restored the services and, unless detached, until they have converged. */
export async function waitForRollback(
  connection: Connection,
  { stack, number }: StackRevision,
  waiting: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  const startMs = performance.now();
  for (;;) {
    const listed = await connection.stacks.listRevisions({ stack }, READ).catch((error: unknown) => {
      if (!failedWith(error, 'unavailable')) throw error;
    });
    const revision = listed?.revisions.find((one) => one.number === number);
    if (revision?.state === 'failed') {
      throw new CliError('not-converged', escapeLine(`The rollback of ${stack} failed: ${revision.error}`));
    }
    if (listed !== undefined && revision?.state !== 'applying') break;
    if (waiting.stallMs > 0 && performance.now() - startMs > waiting.stallMs) {
      const message = `The leader has not restored ${stack} yet, and goes on. See "swarmctl stack history ${stack}".`;
      throw new CliError('not-converged', message);
    }
    await sleep(POLL_PERIOD_MS);
  }
  const services = (await listServices(connection.control)).map(({ service }): Service => service);
  const awaited = services.filter((service) => stackOf(service) === stack).map((service) => ({ service }));
  await waitForAll(connection, awaited, { ...waiting, summarises: true }, terminal);
}
