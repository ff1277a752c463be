import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import { parseSshAddress, SSH_ADDRESS_FORM, type SshAddress } from '../ssh/address.ts';
import type { MachineFacts } from './machine-facts.ts';

/** The node label in which `node add` keeps the address that it was given. */
export const SSH_LABEL = 'skep.ssh';

/** Where to log in to a node: at its label, or else at its advertised address. */
export function sshAddressOf(node: Node, chosenUser: string | undefined, fallbackUser: string): SshAddress {
  const label = node.spec.labels[SSH_LABEL];
  const text = label ?? (node.status.address || (node.manager?.address.replace(/:\d+$/, '') ?? ''));
  const address = parseSshAddress(text);
  if (address !== undefined) return { ...address, user: chosenUser ?? (label ? address.user : fallbackUser) };
  const problem = text === '' ? 'no address' : `the SSH address "${text}", which is not ${SSH_ADDRESS_FORM}`;
  const remedy = 'Save its address with "swarmctl node add USER@HOST", or remove the node.';
  throw new CliError('failed', `Node ${hostnameOf(node)} has ${problem}. ${remedy}`);
}

/** Why a machine is not this node. Undefined if it is. */
export function findWrongMachine({ id, status, description }: Node, facts: MachineFacts): string | undefined {
  const { identity, hostname, bootId } = facts;
  if (identity === undefined) return `it is ${hostname}, which is in no cluster`;
  if (identity.nodeId !== id) return `it is ${hostname}, node ${identity.nodeId} of cluster ${identity.clusterId}`;
  const isCopy = status.state === 'ready' && (description?.bootId ?? bootId) !== bootId;
  return isCopy ? "it has a copy of that node's state, but the node runs on another machine" : undefined;
}
