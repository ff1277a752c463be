import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import { failedWith } from '../../cli/cli-error.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { fileMethods } from '../../client/file-objects.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNetworks, READ } from '../../client/listing.ts';
import { servicesOfStack, stackOf } from '../../client/stack-members.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Tasks have their stop grace period. One that takes longer than this, or is on a lost node, keeps its network. */
const LEAVE_TIMEOUT_MS = 60_000;
const LEAVE_LOOK_PERIOD_MS = 500;

/** `swarmctl stack rm` */
export function addStackRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .alias('down')
    .description('Remove stacks with their services, networks, secrets and configs; volumes are kept')
    .argument('<stack...>', 'Stack names');
  addHostFlag(command);
  command.action(async (stacks: readonly string[]) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      for (const stack of stacks) await removeStack(connection, stack, terminal);
    });
  });
}

async function removeStack(connection: Connection, stack: string, terminal: Terminal): Promise<void> {
  const { control } = connection;
  for (const { service } of await servicesOfStack(connection, stack)) {
    await control.removeService({ reference: service.id }, READ);
    printLine(terminal.out, `${service.spec.annotations.name}: removed`);
  }
  const files = (['secret', 'config'] as const).map((kind) => ({ kind, methods: fileMethods(control, kind) }));
  const kinds = [
    ...files.map(({ kind, methods }) => ({
      kind,
      list: () => methods.list(),
      remove: (id: string) => methods.remove(id),
    })),
    {
      kind: 'network',
      list: () => listNetworks(control),
      remove: (reference: string) => control.removeNetwork({ reference }, READ),
    },
  ];
  for (const { kind, list, remove } of kinds) {
    for (const object of (await list()).filter((one) => stackOf(one) === stack)) {
      await onceUnused(() => remove(object.id));
      printLine(terminal.out, `${kind} ${object.spec.annotations.name}: removed`);
    }
  }
}

/** Tries again while something is still in use: tasks take a while to stop. */
async function onceUnused(remove: () => Promise<unknown>): Promise<void> {
  const triedUntil = performance.now() + LEAVE_TIMEOUT_MS;
  for (;;) {
    try {
      await remove();
      return;
    } catch (error) {
      if (!failedWith(error, 'failed-precondition') || performance.now() > triedUntil) throw error;
    }
    await delay(LEAVE_LOOK_PERIOD_MS);
  }
}
