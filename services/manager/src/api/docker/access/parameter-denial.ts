import { type Principal, roleDenial, rootAccessDenial } from '@skep/access';
import type { DockerCall } from '../docker-call.ts';

const BUILD_NETWORKS = ['', 'default', 'bridge', 'none'];

/** Why a caller who is not an admin may not use a parameter of an operation that it is otherwise allowed. */
export type ParameterDenial = (call: DockerCall) => Promise<string | undefined> | string | undefined;

/** Why a user with stacks may not do something that concerns all of them; undefined for other users. */
export function clusterWideDenial({ name, stacks }: Principal, what: string): string | undefined {
  if (stacks.length === 0) return undefined;
  return `${what} concerns every stack, and ${name} is limited to ${stacks.join(', ')}. Ask an admin.`;
}

/** A log driver can be told to add environment values to the details. */
export function logsDenial(call: DockerCall): string | undefined {
  return call.flag('details') ? roleDenial(call.principal, 'operator', 'Reading log details') : undefined;
}

/** The node's ps can print the environment. */
export function topDenial({ principal, query }: DockerCall): string | undefined {
  if (!query.get('ps_args')) return undefined;
  return roleDenial(principal, 'operator', 'Passing options to ps') ?? clusterWideDenial(principal, 'Running ps');
}

export async function startDenial(call: DockerCall): Promise<string | undefined> {
  const denial = rootDenial(call, ['checkpoint', 'checkpoint-dir']);
  if (denial !== undefined || Object.keys((await call.json()) ?? {}).length === 0) return denial;
  return rootAccessDenial(call.principal, 'The request gives host settings at the start');
}

export function buildOptionDenial(call: DockerCall): string | undefined {
  const isUsualNetwork = BUILD_NETWORKS.includes(call.query.get('networkmode') ?? '');
  // An output can give the image any name.
  const hasOutputs = !['', '[]', 'null'].includes(call.query.get('outputs') ?? '');
  const unusual = [...(isUsualNetwork ? [] : ['networkmode']), ...(hasOutputs ? ['outputs'] : [])];
  return rootDenial(call, ['cgroupparent', 'securityopt', ...unusual]);
}

function rootDenial({ principal, query }: DockerCall, names: readonly string[]): string | undefined {
  const name = names.find((one) => query.getAll(one).some(Boolean));
  return name && rootAccessDenial(principal, `The request sets the parameter "${name}"`);
}
