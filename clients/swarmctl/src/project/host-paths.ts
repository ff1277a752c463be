// Checks and completes the bind mounts that stay paths of the nodes.
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import type { HostPathFinding, HostPin } from '@skep/contracts';
import { isDefaultPolicy, isEligibleFor, isSystemPath, pathWithin } from '@skep/objects';
import { planDefaultPolicy } from './default-policies.ts';
import type { MountPlan } from './mount-plan.ts';
import { HostFacts, namesOf } from './host-facts.ts';
import { choosePins, isLocalData, mayPin, type PinGroup } from './host-pins.ts';

export function planHostPaths(
  plan: MountPlan,
  mounts: readonly HostMount[],
  findings: readonly HostPathFinding[],
): void {
  const hosts = new HostFacts(plan, mounts, findings);
  const groups = new Map(choosePins(hosts).flatMap((group) => group.uses.map((use) => [use, group] as const)));
  for (const use of hosts.uses) finish(hosts, use, groups.get(use));
  for (const { pin, uses } of new Set(groups.values())) {
    const obstacle = isFile(hosts, pin.path) ? 'it is a single file of the node' : undefined;
    planDefaultPolicy(plan, { uses, whole: uses.filter(({ source }) => source === pin.path), obstacle });
  }
  const unpinned = hosts.uses.filter((use) => !groups.has(use) && !isSystemPath(use.source));
  for (const uses of Map.groupBy(unpinned, ({ source }) => source).values()) {
    planDefaultPolicy(plan, { uses, whole: uses, obstacle: 'it is not pinned to one node' });
  }
}

function isFile({ findings }: HostFacts, source: string): boolean {
  return findings.some((one) => one.path === source && one.kind === 'file');
}

function finish(hosts: HostFacts, use: HostMount, group: PinGroup | undefined): void {
  const { plan } = hosts;
  const running = hosts.runningOf(use);
  const home = hosts.homeOf(use);
  const nodes = plan.facts.nodes.filter((node) =>
    home === undefined ? isEligibleFor(plan.specOf(use).task, node) : node.id === home,
  );
  const lacking = nodes.filter(({ id }) => hosts.kindAt(id, use.source) === 'missing');
  const isNew = hosts.nodesRunning(use).length === 0;
  // A service that has run with the path may be waiting for a node that is down or drained.
  const asked = isNew
    ? nodes.filter(({ status }) => status.state !== 'down')
    : plan.facts.nodes.filter(({ id }) => hosts.nodesOf(use).includes(id) || nodes.some((one) => one.id === id));
  const isNowhere = lacking.length > 0 && asked.every(({ id }) => hosts.kindAt(id, use.source) === 'missing');
  const createSource =
    use.createsSource &&
    (running?.createSource === true || (isNew && lacking.length > 0 && mayCreate(hosts, use, isNowhere)));
  const pin = group && {
    ...group.pin,
    isExplicit:
      use.pin === true ||
      ((isNew || running?.project?.pin?.isExplicit === true) &&
        !plan.claims(use) &&
        group.uses.some((one) => plan.claims(one))),
  };
  const having = plan.facts.nodes.filter(({ id }) => (hosts.kindAt(id, use.source) ?? 'missing') !== 'missing');
  const isMixed =
    !pin &&
    !createSource &&
    !plan.isGlobal(use) &&
    plan.facts.nodes.some(({ id }) => hosts.kindAt(id, use.source) === 'missing');
  const foundOn = isMixed ? having.map(({ id }) => id) : [];
  const hasProject =
    pin !== undefined || createSource || isMixed || use.pin === false || plan.runningAt(use)?.project !== undefined;
  const project = plan.projectOf(use.path, { foundOn, ...(pin && { pin }) });
  let isCreated = createSource;
  plan.replace(use, (mount) => {
    isCreated ||= mount.createSource === true;
    const source = running?.source ?? (path.resolve(mount.source) === use.source ? mount.source : use.source);
    return { ...mount, source, ...(createSource && { createSource }), ...(hasProject && { project }) };
  });
  if (isNowhere && !isCreated) {
    const remedy = 'Create it there. For a file of the project, write a relative path and deploy from another machine';
    plan.refuse(use, `the bind source path does not exist on ${namesOf(lacking)}: ${use.source}. ${remedy}`, 'refused');
  } else if (lacking.length > 0 && !isCreated) {
    plan.warn(
      use,
      `${use.service} cannot start on ${namesOf(lacking)}, where ${use.source} is missing. Create it, or ` +
        'add a placement constraint',
    );
  }
  report(hosts, use, pin, { home, isCreated: isCreated && isNowhere });
  if (!pin && plan.hasSteps(use) && plan.claims(use) && isLocalData(hosts, use)) {
    const problem = `several nodes have their own ${use.source}, and pre_start would change only one`;
    const remedy = 'To run all replicas with one, set "x-pin: true". If no step needs it, set "x-pin: false"';
    plan.refuse(use, `${problem}. ${remedy}`, 'refused');
  }
}

function report(
  hosts: HostFacts,
  use: HostMount,
  pin: HostPin | undefined,
  { home, isCreated }: { home: string | undefined; isCreated: boolean },
): void {
  const { plan } = hosts;
  const mount = plan.mountOf(use);
  const remedy = pin
    ? 'Put x-backup on the mount of the whole folder'
    : 'It is not pinned to one node. Set "x-pin: true"';
  plan.backUp(use, pin?.path === use.source && !isFile(hosts, use.source) ? mount?.source : undefined, remedy);
  const what = use.path === use.source ? 'is a path of the node' : `is the node's ${use.source}`;
  const homes = plan.facts.nodes.filter(({ id }) => id === home);
  const place = home === undefined ? '' : ` to ${homes.length === 0 ? 'a removed node' : namesOf(homes)}`;
  const running = hosts.runningOf(use);
  const isDeferred =
    pin &&
    running &&
    !running.project?.pin &&
    !pin.isExplicit &&
    (!use.policy || isDefaultPolicy(use.policy)) &&
    !plan.hasSteps(use) &&
    running.createSource === mount?.createSource;
  const pinned = pin ? `${isDeferred ? 'to be ' : ''}pinned${place} as ${pin.volume}` : 'not pinned';
  plan.describe(use, `${what}, ${pinned}.${isCreated ? ' It is created empty.' : ''}`);
  if (!pin && plan.claims(use) && !isSystemPath(use.source) && !hosts.findings.some((one) => one.path === use.source)) {
    plan.warn(use, `${use.source} is not pinned, because no node could be asked about it. Deploy again as an admin`);
  }
  if (!pin && !use.readOnly && use.pin === undefined && hosts.nodesOf(use).length > 1 && mayPin(hosts, use)) {
    plan.warnOnce(
      use,
      `several replicas write to ${use.source}, and each node has its own. To run them all with one, set ` +
        '"x-pin: true". To keep it so, set it to false',
    );
  }
  if (isDeferred && !use.readOnly) {
    plan.warn(
      use,
      `${use.service} gets its pin of ${use.source} when this deploy or a later one restarts it. To ` +
        'restart it for that alone, set "x-pin: true"',
    );
  }
}

/** Whether a missing host path may be created. One that is only read, or that belongs to the system, is a mistake. */
function mayCreate(hosts: HostFacts, use: HostMount, isNowhere: boolean): boolean {
  const isFolder = hosts.findings.every(
    (one) => one.path !== use.source || (one.kind !== 'file' && one.kind !== 'special'),
  );
  const isWritten = hosts.uses.some(
    (one) =>
      !one.readOnly &&
      !isSystemPath(one.source) &&
      (pathWithin(one.source, use.source) ?? pathWithin(use.source, one.source)) !== undefined,
  );
  const isScratch = !use.readOnly && /^\/(var\/log|(var\/)?run)\/(?!.*\.sock(et)?$)/.test(use.source);
  // The service had something else at this target, so an empty folder would replace its data or its settings.
  const replaces = hosts.plan.runningAt(use) !== undefined && hosts.runningOf(use) === undefined && hosts.hasRun(use);
  return isNowhere && isFolder && (isWritten || isScratch) && !replaces;
}
