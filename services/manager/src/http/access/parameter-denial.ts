import { hasRole, type Principal, roleDenial, rootAccessDenial } from '@skep/access';
import { parseFlag } from '@skep/docker-api';

const BUILD_NETWORKS = ['', 'default', 'bridge', 'none'];

/** Why a user with stacks may not do something that concerns all of them; undefined for other users. */
export function poolWideDenial({ name, stacks }: Principal, what: string): string | undefined {
  if (stacks.length === 0) return undefined;
  return `${what} concerns every stack, and ${name} is limited to ${stacks.join(', ')}. Ask an admin.`;
}

/** Why a caller who is not an admin may not use a query parameter of a route that it is otherwise allowed. */
export function parameterDenial(principal: Principal, action: string, query: URLSearchParams): string | undefined {
  const rootDenial = (names: readonly string[]): string | undefined => {
    const name = names.find((one) => query.getAll(one).some(Boolean));
    return name && rootAccessDenial(principal, `The request sets the parameter "${name}"`);
  };
  switch (action) {
    case 'container.logs':
      // A log driver can be told to add environment values to the details.
      return parseFlag(query.get('details')) ? roleDenial(principal, 'operator', 'Reading log details') : undefined;
    case 'container.top':
      // The node's ps can print the environment.
      if (!query.get('ps_args') || (hasRole(principal, 'operator') && principal.stacks.length === 0)) return undefined;
      return roleDenial(principal, 'operator', 'Passing options to ps') ?? poolWideDenial(principal, 'Running ps');
    case 'container.start':
      return rootDenial(['checkpoint', 'checkpoint-dir']);
    case 'image.build': {
      const isUsualNetwork = BUILD_NETWORKS.includes(query.get('networkmode') ?? '');
      // An output can give the image any name.
      const hasOutputs = !['', '[]', 'null'].includes(query.get('outputs') ?? '');
      const unusual = [...(isUsualNetwork ? [] : ['networkmode']), ...(hasOutputs ? ['outputs'] : [])];
      return rootDenial(['cgroupparent', 'securityopt', ...unusual]);
    }
    default:
      return undefined;
  }
}
