import type { OutgoingHttpHeaders } from 'node:http2';
import { hasRole, imageNameDenial, type Principal, rootAccessDenial, stackBuildDenial } from '@skep/access';
import { listedImageName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';
import { type BuildRequest, CONTROL_PRUNE, CONTROL_SOLVE, decodeBuild, GATEWAY_SOLVE } from '../images/buildkit.ts';
import type { Targets } from '../targets.ts';
import { recordResult } from './call-audit.ts';
import { AccessDenied } from './denial.ts';
import { clusterWideDenial } from './parameter-denial.ts';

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
/** The calls of which every outcome is recorded. Of the others, only denials are. */
const AUDIT_ACTIONS = new Map([
  [CONTROL_SOLVE, 'image.build'],
  [CONTROL_PRUNE, 'build.prune'],
]);

/** Checks and audits each call on a client's BuildKit connection. */
export function buildGate(backend: Backend, { context, principal, stack }: DockerCall): Targets['buildGate'] {
  // buildx asks for the builder's features with a build that does nothing, also before one that is refused.
  const isIdleByRef = new Map<string, boolean>();
  return (headers) => {
    const subject = { context, objectName: '' };
    let isDenied = false;
    let ref: string | undefined;
    const deny = (action: string, reason: string | undefined): void => {
      if (reason === undefined) return;
      isDenied = true;
      const denial = new AccessDenied(reason);
      recordResult(backend, subject, action, denial);
      throw denial;
    };
    deny('build.connect', buildkitCallDenial(principal, headers));
    if (headers[':path'] === GATEWAY_SOLVE) {
      const id = String(headers['buildkit-controlapi-buildid']);
      // A build that began on this connection is audited when it ends. One that began on another connection looks
      // empty there and is not audited, so this call is recorded instead.
      if (isIdleByRef.has(id)) isIdleByRef.set(id, false);
      else recordResult(backend, subject, 'build.solve', 200);
    }
    return {
      readBuild: (message) => {
        const build = decodeBuild(message);
        subject.objectName = build.exportedNames.join(', ');
        deny('image.build', buildDenial(backend.view, principal, build, stack));
        if (!isIdleByRef.has(build.ref)) isIdleByRef.set((ref = build.ref), build.isEmpty);
        return build;
      },
      end: (hasSucceeded) => {
        const action = AUDIT_ACTIONS.get(String(headers[':path']));
        const isIdle = ref !== undefined && isIdleByRef.get(ref) === true;
        if (ref !== undefined) isIdleByRef.delete(ref);
        if (action !== undefined && !isDenied && !isIdle)
          recordResult(backend, subject, action, hasSucceeded ? 200 : 'failed');
      },
    };
  };
}

/** Why the caller may not make a call to BuildKit; undefined when it may. */
function buildkitCallDenial(principal: Principal, headers: OutgoingHttpHeaders): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  const path = String(headers[':path']);
  const subject = `The BuildKit call ${path.slice(0, 100)}`;
  if (SHARED_METHODS.some((pattern) => pattern.test(path))) return clusterWideDenial(principal, subject);
  if (BUILD_METHODS.some((pattern) => pattern.test(path))) return undefined;
  return rootAccessDenial(principal, `${subject} is not part of a build`);
}

/** Why the caller may not start a build; undefined when it may. */
export function buildDenial(
  view: StoreView,
  principal: Principal,
  { privileges, exportedNames }: Pick<BuildRequest, 'privileges' | 'exportedNames'>,
  stack: string | undefined,
): string | undefined {
  const takeover = stack === undefined ? undefined : stackBuildDenial(view, stack, exportedNames);
  if (takeover !== undefined || hasRole(principal, 'admin')) return takeover;
  if (privileges.length > 0) return rootAccessDenial(principal, `The build asks for ${privileges.join(', ')}`);
  // BuildKit replaces "*" with a name that the frontend chooses.
  if (exportedNames.some((name) => listedImageName(name) === undefined)) {
    return `The build has an invalid image name. Use [registry/]name[:tag], with a lowercase name.`;
  }
  return imageNameDenial(view, principal, exportedNames);
}
