import type { OutgoingHttpHeaders } from 'node:http2';
import { hasRole, imageNameDenial, type Principal, rootAccessDenial } from '@skep/access';
import { listedImageName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { BuildRequest } from '../images/buildkit.ts';
import { poolWideDenial } from './parameter-denial.ts';

/** What a build needs. NewContainer and ExecProcess are missing: older engines run them with any privileges. */
const BUILD_METHODS = [
  /^\/moby\.buildkit\.v1\.Control\/(Solve|Status|Session|Info|ListWorkers)$/,
  /^\/moby\.buildkit\.v1\.frontend\.LLBBridge\/(Ping|Solve|Inputs|Return|Evaluate|Warn|ReadFile|ReadDir|StatFile)$/,
  /^\/moby\.buildkit\.v1\.frontend\.LLBBridge\/(ResolveImageConfig|ResolveSourceMeta)$/,
  /^\/(grpc\.health\.v1\.Health\/Check|opentelemetry\.proto\.collector\.trace\.v1\.TraceService\/Export)$/,
];
/** The cache and the history, which all builds share. */
const SHARED_METHODS = [
  /^\/moby\.buildkit\.v1\.Control\/(DiskUsage|Prune|ListenBuildHistory|UpdateBuildHistory)$/,
  /^\/containerd\.services\.content\.v1\.Content\/(Info|Read)$/,
];

/** Why the caller may not make a call to BuildKit; undefined when it may. */
export function buildkitCallDenial(principal: Principal, headers: OutgoingHttpHeaders): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  const path = String(headers[':path']);
  const subject = `The BuildKit call ${path.slice(0, 100)}`;
  if (SHARED_METHODS.some((pattern) => pattern.test(path))) return poolWideDenial(principal, subject);
  if (BUILD_METHODS.some((pattern) => pattern.test(path))) return undefined;
  return rootAccessDenial(principal, `${subject} is not part of a build`);
}

/** Why the caller may not start a build; undefined when it may. */
export function buildDenial(
  view: StoreView,
  principal: Principal,
  { privileges, exportedNames }: Pick<BuildRequest, 'privileges' | 'exportedNames'>,
): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  if (privileges.length > 0) return rootAccessDenial(principal, `The build asks for ${privileges.join(', ')}`);
  // BuildKit replaces "*" with a name that the frontend chooses.
  if (exportedNames.some((name) => listedImageName(name) === undefined)) {
    return `The build has an invalid image name. Use [registry/]name[:tag], with a lowercase name.`;
  }
  return imageNameDenial(view, principal, exportedNames);
}
