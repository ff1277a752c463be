// Checks the bind mounts that stay paths of the nodes, and pins those that hold data.
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import type { HostPathFinding, HostPin, Node } from '@skep/contracts';
import {
  hostnameOf,
  hostPathOf,
  isCheckablePath,
  isEligibleFor,
  isSystemPath,
  meetsConstraintsOf,
  pathWithin,
  pinningOf,
} from '@skep/objects';
import { nameSome } from '@skep/base';
import type { MountPlan } from './mount-plan.ts';

const NAMED_MAX = 5;

/** The mounts that share a path, or a folder inside it. */
interface PinGroup {
  readonly pin: Omit<HostPin, 'isExplicit'>;
  readonly uses: HostMount[];
  /** The nodes that all of them may use. */
  nodeIds: readonly string[];
}

/** A mount's `source` is its path on the nodes. A node without a finding could not be asked. */
export class HostPaths {
  private readonly plan: MountPlan;
  private readonly uses: readonly HostMount[];
  private readonly findings: readonly HostPathFinding[];
  /** By service, the node that one of its paths has been pinned to. */
  private readonly homes = new Map<string, string>();

  constructor(plan: MountPlan, uses: readonly HostMount[], findings: readonly HostPathFinding[]) {
    this.plan = plan;
    this.uses = uses.toSorted(
      (a, b) => Number(plan.claims(b)) - Number(plan.claims(a)) || a.source.length - b.source.length,
    );
    this.findings = findings;
  }

  apply(): void {
    const groups = this.group();
    // A path with data decides the node, and the service's other paths follow.
    const weightOf = ({ pin }: PinGroup): number =>
      Number(this.plan.facts.nodes.some(({ id }) => this.hasData(id, pin.path)));
    for (const group of groups.toSorted((a, b) => weightOf(b) - weightOf(a))) this.chooseNode(group);
    for (const use of this.uses)
      this.finish(
        use,
        groups.find(({ uses }) => uses.includes(use)),
      );
  }

  private group(): readonly PinGroup[] {
    const { plan } = this;
    const groups: PinGroup[] = [];
    const isPinned = (use: HostMount): boolean => this.runningOf(use)?.project?.pin !== undefined;
    for (const use of [...this.uses.filter(isPinned), ...this.uses.filter((one) => !isPinned(one))]) {
      if (use.pin === false || !(isPinned(use) || this.mayPin(use))) continue;
      const stored = this.runningOf(use)?.project?.pin;
      const nodeIds = this.nodesOf(use);
      const overlaps = ({ pin }: PinGroup): boolean =>
        (pathWithin(pin.path, use.source) ?? (plan.claims(use) ? undefined : pathWithin(use.source, pin.path))) !==
        undefined;
      const shared = groups.find((one) =>
        stored ? one.pin.volume === stored.volume : overlaps(one) && one.nodeIds.some((id) => nodeIds.includes(id)),
      );
      if (shared !== undefined) {
        shared.uses.push(use);
        if (!stored) shared.nodeIds = shared.nodeIds.filter((id) => nodeIds.includes(id));
        continue;
      }
      const pin = stored ?? this.choosePin(use, groups);
      const pinnedTo = this.pinnedNodeOf(pin.volume);
      if (stored ?? pinnedTo ?? plan.claims(use))
        groups.push({ pin, uses: [use], nodeIds: pinnedTo ? [pinnedTo] : nodeIds });
    }
    return groups;
  }

  /** Another stack's pin of the same folder is shared, so that two servers of its data are noticed. */
  private choosePin(use: HostMount, groups: readonly PinGroup[]): PinGroup['pin'] {
    const { plan } = this;
    // Services that are placed apart mean the path of their own nodes.
    const [usual, apart] = [plan.volumeName(use.source, 'host'), plan.volumeName(use.source, `host ${use.service}`)];
    const existing = plan.facts.volumes
      .filter(({ nodeId }) => this.nodesOf(use).includes(nodeId) && nodeId === (this.homeOf(use) ?? nodeId))
      .flatMap((one) => [hostPathOf(one) ?? []].flat().map((folder) => ({ volume: one.name, path: folder })))
      .find((one) => (use.policy ? one.path === use.source : pathWithin(one.path, use.source) !== undefined));
    if (existing && !this.pinnedNodeOf(usual) && !this.pinnedNodeOf(apart)) return existing;
    const runsElsewhere = this.nodesRunning(use).some((id) => id !== (this.pinnedNodeOf(usual) ?? id));
    const isApart =
      runsElsewhere || this.pinnedNodeOf(apart) !== undefined || groups.some(({ pin }) => pin.volume === usual);
    return { volume: isApart ? apart : usual, path: use.source };
  }

  private mayPin(use: HostMount): boolean {
    if (use.pin === true) return true;
    const found = this.findings.filter((one) => one.path === use.source);
    const isLocalData = found.length > 0 && !found.some(({ kind, isShared }) => isShared || kind === 'special');
    // Replicas that run with the path on several nodes each have their own.
    return isLocalData && !isSystemPath(use.source) && !this.plan.isGlobal(use) && this.nodesRunning(use).length <= 1;
  }

  private chooseNode({ pin, uses, nodeIds }: PinGroup): void {
    const { plan } = this;
    const [first] = uses as [HostMount];
    const settle = (nodeId: string | undefined): void => {
      for (const { service } of uses) if (nodeId !== undefined) this.homes.set(service, nodeId);
    };
    // The managers pin a path where its service last ran.
    if (this.pinnedNodeOf(pin.volume) ?? uses.every((use) => this.nodesRunning(use).length > 0))
      return settle(nodeIds[0]);
    const home = uses.map((use) => this.homeOf(use)).find(Boolean);
    const nodes = plan.facts.nodes.filter((node) => nodeIds.includes(node.id));
    const filled = nodes.filter(({ id }) => this.hasData(id, pin.path));
    const usable = nodes.filter((node) =>
      home === undefined ? node.spec.availability === 'active' : node.id === home,
    );
    const holders = filled.length > 0 ? filled : usable.filter(({ id }) => this.kindAt(id, pin.path) === 'empty');
    const silent = nodes.filter(({ id }) => this.kindAt(id, pin.path) === undefined);
    const remedy = 'Choose the node with a placement constraint, or set "x-pin: false"';
    if (holders.length === 0 && silent.length > 0 && home === undefined) {
      return plan.refuse(
        first,
        `${pin.path} may be on ${namesOf(silent)}, which cannot be asked. ${remedy}`,
        'refused',
      );
    }
    const node = holders.find((one) => usable.includes(one)) ?? holders[0];
    if (node === undefined || (filled.length === 0 && holders.length === usable.length)) return;
    if (home !== undefined && node.id !== home) {
      return plan.refuse(
        first,
        `${pin.path} is on ${namesOf(holders)}, but the other data of ${first.service} is not. Bring them to one node`,
        'refused',
      );
    }
    if (filled.length > 1)
      plan.warn(
        first,
        `${pin.path} has data on ${namesOf(filled)}, and is pinned to ${hostnameOf(node)}. For another, run ` +
          `"swarmctl volume adopt ${pin.volume} NODE" while its services are stopped`,
      );
    settle(node.id);
    plan.adoptions.set(pin.volume, {
      node: node.id,
      hostPath: plan.projectOf(first.path, { pin: { ...pin, isExplicit: false } }),
    });
  }

  private finish(use: HostMount, group: PinGroup | undefined): void {
    const { plan } = this;
    const running = this.runningOf(use);
    const home = this.homeOf(use);
    const nodes = plan.facts.nodes.filter((node) =>
      home === undefined ? isEligibleFor(plan.specOf(use).task, node) : node.id === home,
    );
    const lacking = nodes.filter(({ id }) => this.kindAt(id, use.source) === 'missing');
    const isNowhere =
      lacking.length > 0 && nodes.every((node) => lacking.includes(node) || node.status.state === 'down');
    const isNew = this.nodesRunning(use).length === 0;
    const createSource =
      use.createsSource &&
      (running?.createSource === true || (isNew && lacking.length > 0 && this.mayCreate(use, isNowhere)));
    const pin = group && {
      ...group.pin,
      isExplicit:
        use.pin === true ||
        ((isNew || running?.project?.pin?.isExplicit === true) &&
          !plan.claims(use) &&
          group.uses.some((one) => plan.claims(one))),
    };
    const having = plan.facts.nodes.filter(({ id }) => (this.kindAt(id, use.source) ?? 'missing') !== 'missing');
    const isMixed =
      !pin &&
      !createSource &&
      !plan.isGlobal(use) &&
      plan.facts.nodes.some(({ id }) => this.kindAt(id, use.source) === 'missing');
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
      const remedy =
        'Create it there. For a file of the project, write a relative path and deploy from another machine';
      plan.refuse(
        use,
        `the bind source path does not exist on ${namesOf(lacking)}: ${use.source}. ${remedy}`,
        'refused',
      );
    } else if (lacking.length > 0 && !isCreated) {
      plan.warn(
        use,
        `${use.service} cannot start on ${namesOf(lacking)}, where ${use.source} is missing. Create it, or ` +
          'add a placement constraint',
      );
    }
    this.report(use, pin, { home, isCreated: isCreated && isNowhere });
  }

  private report(
    use: HostMount,
    pin: HostPin | undefined,
    { home, isCreated }: { home: string | undefined; isCreated: boolean },
  ): void {
    const { plan } = this;
    const mount = plan.specOf(use).task.container.mounts.find(({ target }) => target === use.target);
    const isFolder = !this.findings.some((one) => one.path === use.source && one.kind === 'file');
    const remedy = pin
      ? 'Put x-backup on the mount of the whole folder'
      : 'It is not pinned to one node. Set "x-pin: true"';
    plan.backUp(use, pin?.path === use.source && isFolder ? mount?.source : undefined, remedy);
    const what = use.path === use.source ? 'is a path of the node' : `is the node's ${use.source}`;
    const place = home === undefined ? '' : ` to ${namesOf(plan.facts.nodes.filter(({ id }) => id === home))}`;
    const running = this.runningOf(use);
    const isDeferred =
      pin &&
      running &&
      !running.project?.pin &&
      !pin.isExplicit &&
      !use.policy &&
      running.createSource === mount?.createSource;
    const pinned = pin ? `${isDeferred ? 'to be ' : ''}pinned${place} as ${pin.volume}` : 'not pinned';
    plan.describe(use, `${what}, ${pinned}.${isCreated ? ' It is created empty.' : ''}`);
    if (
      !pin &&
      plan.claims(use) &&
      !isSystemPath(use.source) &&
      !this.findings.some((one) => one.path === use.source)
    ) {
      plan.warn(use, `${use.source} is not pinned, because no node could be asked about it. Deploy again as an admin`);
    }
    if (!pin && !use.readOnly && use.pin === undefined && this.nodesOf(use).length > 1 && this.mayPin(use)) {
      plan.warn(
        use,
        `several replicas write to ${use.source}, and each node has its own. To run them all with one, set ` +
          '"x-pin: true"',
      );
    }
    if (isDeferred && !use.readOnly) {
      plan.warn(
        use,
        `${use.service} runs without a pin of ${use.source}, and gets it when a deploy restarts it. To ` +
          'restart it for that alone, set "x-pin: true"',
      );
    }
  }

  /** A missing path that is only read, or that belongs to the system, is a mistake. */
  private mayCreate(use: HostMount, isNowhere: boolean): boolean {
    const isFolder = this.findings.every(
      (one) => one.path !== use.source || (one.kind !== 'file' && one.kind !== 'special'),
    );
    const isWritten = this.uses.some(
      (one) =>
        !one.readOnly &&
        !isSystemPath(one.source) &&
        (pathWithin(one.source, use.source) ?? pathWithin(use.source, one.source)) !== undefined,
    );
    const isScratch = !use.readOnly && /^\/(var\/log|(var\/)?run)\/(?!.*\.sock(et)?$)/.test(use.source);
    // The service had something else at this target, so an empty folder would replace its data or its settings.
    const replaces = this.plan.runningAt(use) !== undefined && this.runningOf(use) === undefined && this.hasRun(use);
    return isNowhere && isFolder && (isWritten || isScratch) && !replaces;
  }

  private hasRun({ service }: HostMount): boolean {
    return this.plan.facts.tasks.some(
      ({ serviceName, status }) => serviceName === service && status.state === 'running',
    );
  }

  private runningOf(use: HostMount): ReturnType<MountPlan['runningAt']> {
    const mount = this.plan.runningAt(use);
    return mount?.type === 'bind' && path.resolve(mount.source) === use.source ? mount : undefined;
  }

  /** Where the service runs with the path, or else where it last did. */
  private nodesRunning({ service, source }: HostMount): readonly string[] {
    const tasks = this.plan.facts.tasks
      .filter(
        ({ serviceName, status, spec }) =>
          serviceName === service &&
          status.container &&
          spec.container.mounts.some((one) => one.type === 'bind' && path.resolve(one.source) === source),
      )
      .sort((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
    const live = tasks.filter(({ desiredState }) => desiredState === 'running');
    return [...new Set((live.length > 0 ? live : tasks.slice(0, 1)).map(({ nodeId }) => nodeId))];
  }

  /** A drained node counts, because the data may be there. */
  private nodesOf(use: HostMount): readonly string[] {
    const running = this.nodesRunning(use);
    const { task } = this.plan.specOf(use);
    const allowed = this.plan.facts.nodes.filter(
      (node) => node.description?.engine.version && meetsConstraintsOf(task, node),
    );
    return running.length > 0 ? running : allowed.map(({ id }) => id);
  }

  private homeOf(use: HostMount): string | undefined {
    const spec = this.plan.specOf(use);
    const pinned = spec.task.container.mounts.filter((mount) => pinningOf(spec, mount) === 'claims');
    return this.homes.get(use.service) ?? pinned.map(({ source }) => this.pinnedNodeOf(source)).find(Boolean);
  }

  private pinnedNodeOf(volume: string): string | undefined {
    return this.plan.facts.volumes.find(({ name }) => name === volume)?.nodeId || undefined;
  }

  private kindAt(nodeId: string, source: string): HostPathFinding['kind'] | undefined {
    return isCheckablePath(source)
      ? this.findings.find((one) => one.nodeId === nodeId && one.path === source)?.kind
      : 'empty';
  }

  private hasData(nodeId: string, source: string): boolean {
    return !['missing', 'empty', undefined].includes(this.kindAt(nodeId, source));
  }
}

function namesOf(nodes: readonly Node[]): string {
  return `node${nodes.length === 1 ? '' : 's'} ${nameSome(nodes.map(hostnameOf).sort(), NAMED_MAX)}`;
}
