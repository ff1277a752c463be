// Whether a relative path means the project's files or a path of the nodes. What a stack runs with decides first.
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import type { HostPathFinding } from '@skep/contracts';
import { isSystemPath, pathWithin, PROJECT_PATH_LABEL } from '@skep/objects';
import { runsAsConfigs } from './config-mounts.ts';
import type { MountPlan } from './mount-plan.ts';
import { existingRoots } from './volume-roots.ts';

/** The paths of the nodes that the stack has used for relative mounts, which may be from another checkout. */
export function formerHostPaths(plan: MountPlan, mounts: readonly HostMount[]): ReadonlyMap<HostMount, string> {
  const relative = mounts.filter((use) => use.path !== use.source);
  const own = new Map(
    relative.flatMap((use) => [ownHostPath(plan, use) ?? []].flat().map((source) => [use, source] as const)),
  );
  const shared = relative.flatMap((use) => {
    const overlaps = ([other]: readonly [HostMount, string]): boolean =>
      !(use.readOnly && other.readOnly) &&
      (pathWithin(other.source, use.source) ?? pathWithin(use.source, other.source)) !== undefined;
    const [other, source = ''] = plan.runningAt(use)?.type === 'volume' ? [] : ([...own].find(overlaps) ?? []);
    return other ? [[use, path.resolve(source, path.relative(other.source, use.source))] as const] : [];
  });
  return new Map([...shared, ...own]);
}

function ownHostPath(plan: MountPlan, use: HostMount): string | undefined {
  const running = plan.runningAt(use);
  if (running?.type === 'volume' && running.project) return undefined;
  const tail = `${use.path}/`.replace(/^((\.\.?|~)\/)+/, '/');
  // The service or the target may have been renamed.
  const others = plan
    .runningMounts()
    .filter((one) => one.target === use.target || one.project?.path === use.path || one.source === use.source);
  const bound = [running, ...others].find(
    (one) =>
      one?.type === 'bind' &&
      `${path.resolve(one.source)}/`.endsWith(tail) &&
      (one.project?.path ?? use.path) === use.path,
  );
  if (bound) return path.resolve(bound.source);
  // The pin outlasts the stack.
  return plan.facts.volumes.find(
    ({ stack, labels, driverOptions }) =>
      stack === plan.facts.stack && labels[PROJECT_PATH_LABEL] === use.path && driverOptions['device'],
  )?.driverOptions['device'];
}

interface ModeFacts {
  readonly isOnNode: boolean;
  readonly findings: readonly HostPathFinding[];
  /** From --send-files. */
  readonly sendsFiles: boolean;
}

/** Splits the mounts. Those of `hostPaths` have their path on the nodes as `source`. */
export function chooseModes(
  plan: MountPlan,
  mounts: readonly HostMount[],
  { isOnNode, findings, sendsFiles }: ModeFacts,
): Record<'hostPaths' | 'projectFiles', readonly HostMount[]> {
  const former = formerHostPaths(plan, mounts);
  const roots = existingRoots(plan);
  const workers = plan.facts.nodes.filter(({ description }) => description?.engine.version);
  const asConfigs = mounts.filter((use) => runsAsConfigs(plan, use));
  const [hostPaths, projectFiles]: [HostMount[], HostMount[]] = [[], []];
  for (const use of mounts) {
    const source = former.get(use);
    // An earlier deploy from a laptop left a path that never worked.
    const isNowhere = workers.every(({ id }) =>
      findings.some((one) => one.nodeId === id && one.path === source && one.kind === 'missing'),
    );
    const hasRun = plan.facts.tasks.some(
      ({ spec, status }) =>
        status.container &&
        spec.container.mounts.some(
          (one) =>
            one.type === 'bind' && !isSystemPath(one.source) && pathWithin(one.source, source ?? '') !== undefined,
        ),
    );
    const isOfProject =
      plan.runningMounts().some(({ type, project }) => type === 'volume' && project?.path === use.path) ||
      asConfigs.some((one) => one.path === use.path) ||
      roots.some((root) => pathWithin(root.source, use.source) !== undefined);
    // On a node, a new checkout's read-only files are the release, but data stays where it is.
    const isWritten = mounts.some((one) => !one.readOnly && pathWithin(one.source, use.source) !== undefined);
    // The flag never puts a copy of the project in the place of data that a service writes.
    const isAskedFor = sendsFiles && use.path.startsWith('.') && !isWritten;
    if (isAskedFor || asConfigs.includes(use)) projectFiles.push(use);
    else if (source !== undefined && (hasRun || !isNowhere) && (!isOnNode || isWritten)) {
      hostPaths.push({ ...use, source });
      if (!isOnNode || source !== use.source)
        plan.warnOnce(
          use,
          `${use.path} stays the node's ${source}, which the stack already uses, so nothing is sent. To send ` +
            'it, give it another name in the project',
        );
    } else if (use.path === use.source || (isOnNode && !isOfProject)) hostPaths.push(use);
    else projectFiles.push(use);
  }
  return { hostPaths, projectFiles };
}
