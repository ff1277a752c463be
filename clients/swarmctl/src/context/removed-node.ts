import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { SSH_LABEL } from '../machines/node-address.ts';
import { parseSshAddress, parseSshUrl } from '../ssh/address.ts';
import { rememberManagers } from './context-channel.ts';
import type { ChosenContext } from './context-store.ts';

/**
 * Takes a removed node's addresses out of a context, unless it has no others. `reachedAt` is the address that the
 * command uses. Returns a warning if the context no longer leads to a manager.
 */
export function forgetNode(
  chosen: ChosenContext,
  removed: Node,
  nodes: readonly Node[],
  reachedAt: string,
): readonly string[] {
  const { name, store } = chosen;
  const context = store.read(name);
  const others = nodes.filter(({ id }) => id !== removed.id);
  // A machine that was installed again has the address of the node that it was before.
  const left = context.managerAddresses.filter(
    (address) => !leadsTo(address, removed) || others.some((other) => leadsTo(address, other)),
  );
  if (left.length === context.managerAddresses.length) return [];
  rememberManagers(chosen, context, left);
  const managers = others.filter(({ manager }) => manager !== undefined);
  if (left.some((address) => address === reachedAt || managers.some((one) => leadsTo(address, one)))) return [];
  const manager = managers[0]?.spec.labels[SSH_LABEL] ?? 'USER@MANAGER';
  const remedy =
    'transport' in context
      ? `Run "swarmctl context rm ${name}", and then "swarmctl node add --new-cluster ${name} ${manager}".`
      : 'Import a newer bundle.';
  return [`${hostnameOf(removed)} was the only manager that the context "${name}" knows. ${remedy}`];
}

/** The account plays no part: a colleague's `node add` may have saved another in the label. */
function leadsTo(address: string, { spec, status, manager }: Node): boolean {
  const account = parseSshUrl(address)?.address;
  if (account === undefined) return address === manager?.address;
  const known = [parseSshAddress(spec.labels[SSH_LABEL] ?? ''), { host: status.address, port: '' }];
  return known.some((one) => one?.host === account.host && (one.port || '22') === (account.port || '22'));
}
