import { addMember, computeLevelRaise, type Joined, removeMember } from '@skep/manager/raft-node';
import { type SeededRandom } from '@skep/base';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { SimRandom, type SimScheduler, type Trace } from '@skep/testing/simulation';
import type { SimManager } from './sim-manager.ts';

const DEADLINE_MS = 3_000;
/** Then the leader that was asked is taken for dead, and the next one asked. */
const PATIENCE_MS = 5_000;
const RETRY_MS = 300;

export interface OperatorOptions {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly managers: SimManager[];
  /** How long a machine stays down at most. */
  readonly restartMsMax: number;
}

/**
 * Who keeps the machines running, as systemd and an administrator would: starts again what has ended, and lets managers
 * join and leave through whoever leads, again and again until it succeeds.
 */
export class Operator {
  /** Removed, or about to be. */
  readonly leaving = new Set<SimManager>();
  readonly joining = new Set<SimManager>();
  private readonly options: OperatorOptions;
  private readonly waiting = new Set<SimManager>();
  /** Need not run any more. Until then they do: their votes may be needed to remove them. */
  private readonly gone = new Set<SimManager>();

  constructor(options: OperatorOptions) {
    this.options = options;
  }

  /** After each event: sees to managers whose process has ended. */
  tend(): void {
    for (const manager of this.options.managers) {
      if (manager.end === undefined || this.waiting.has(manager)) continue;
      if (this.gone.has(manager) || this.joining.has(manager)) continue;
      if (manager.end === 'damaged') this.rejoin(manager);
      else this.restartLater(manager);
    }
  }

  leader(): SimManager | undefined {
    return this.options.managers.find((manager) => manager.isRunning && manager.node?.leadership().isReadyLeader);
  }

  /** Whether all managers run and know one another by their present addresses. */
  isInStep(): boolean {
    const present = this.options.managers.filter((manager) => !this.gone.has(manager));
    if (this.leader() === undefined || this.joining.size > 0) return false;
    return present.every(({ node, isRunning }) => {
      const members = node?.members() ?? [];
      const isKnown = ({ nodeId, address }: SimManager): boolean =>
        members.some((member) => member.nodeId === nodeId && member.address === address);
      return isRunning && present.every(isKnown);
    });
  }

  /** Takes everything from a manager and lets it join anew. */
  rejoin(manager: SimManager): void {
    if (this.joining.has(manager) || this.leaving.has(manager)) return;
    manager.wipe();
    this.join(manager);
  }

  /** Lets an empty machine become a manager. */
  join(manager: SimManager): void {
    this.joining.add(manager);
    this.untilDone<Joined>(
      (leader) => {
        const random = new SimRandom(this.options.random.nextUint32());
        const { nodeId, address, featureLevel } = manager;
        return addMember(leader, random, { nodeId, address, featureLevel }, { deadlineMs: DEADLINE_MS });
      },
      (joined) => {
        this.joining.delete(manager);
        manager.join(joined);
      },
    );
  }

  /**
   * What the transport does over gRPC: a member that is not as the log says tells the leader where it is and what its
   * program supports. And what the leader's controller does: the feature level rises when all support more.
   */
  reportMembers(): void {
    const { managers, scheduler, random } = this.options;
    const { node, process } = this.leader() ?? {};
    if (node === undefined || process === undefined || this.joining.size > 0) return;
    const members = node.members();
    for (const { nodeId, raftId, address, featureLevel, isRunning } of managers) {
      const known = members.find((member) => member.raftId === raftId);
      if (!isRunning || raftId === undefined || known === undefined || raftId === node.raftId) continue;
      if (known.address === address && known.featureLevel === featureLevel) continue;
      const wish = { nodeId, raftId, address, featureLevel };
      const own = new SimRandom(random.nextUint32());
      scheduler.schedule(0, process, () => {
        addMember(node, own, wish, { deadlineMs: DEADLINE_MS }).catch(() => {});
      });
      return;
    }
    const [raise] = computeLevelRaise(node.view, members);
    if (raise === undefined) return;
    scheduler.schedule(0, process, () => {
      node.propose(raise, { deadlineMs: DEADLINE_MS }).catch(() => {});
    });
  }

  /**
   * Takes out members that no machine is: a join whose answer was lost is tried again under another raft id, and the
   * first one may yet be added.
   */
  removeGhosts(): void {
    const { managers, scheduler } = this.options;
    const leader = this.leader();
    const { node, process } = leader ?? {};
    if (node === undefined || process === undefined || this.joining.size > 0) return;
    const ghost = node.members().find(({ raftId, nodeId }) => {
      const manager = managers.find((one) => one.nodeId === nodeId);
      if (manager === undefined || this.gone.has(manager)) return true;
      return manager.raftId !== undefined && manager.raftId !== raftId;
    });
    if (ghost === undefined) return;
    const change = { kind: 'remove', member: ghost.raftId, context: new Uint8Array(0) } as const;
    scheduler.schedule(0, process, () => {
      node.changeMembers(change, { deadlineMs: DEADLINE_MS }).catch(() => {});
    });
  }

  /** Takes a manager out, and switches it off some time after. */
  remove(manager: SimManager): void {
    const { scheduler, random, trace } = this.options;
    const { raftId } = manager;
    // One at a time: two that are to leave would hand leadership to one another.
    if (raftId === undefined || this.joining.has(manager) || this.leaving.size > this.gone.size) return;
    this.leaving.add(manager);
    this.untilDone<boolean>(
      async (leader) => {
        if (leader.raftId === raftId) {
          await leader.giveUpLeadership();
          return false;
        }
        // One that was deposed unawares does not know its members.
        await leader.readBarrier({ deadlineMs: DEADLINE_MS });
        if (leader.members().every((member) => member.raftId !== raftId)) return true;
        await removeMember(leader, raftId, { deadlineMs: DEADLINE_MS });
        return true;
      },
      (isRemoved) => {
        if (isRemoved) {
          this.gone.add(manager);
          trace.mark(scheduler.nowMs, manager.nodeId, 'manager-removed');
          scheduler.schedule(random.nextFloat() * 5_000, undefined, () => manager.powerCut('for good'));
          return true;
        }
        return false;
      },
    );
  }

  private restartLater(manager: SimManager): void {
    const { scheduler, random, restartMsMax } = this.options;
    if (manager.end === 'outdated') manager.upgrade(FEATURE_LEVEL_SUPPORTED);
    this.waiting.add(manager);
    scheduler.schedule(random.nextFloat() * restartMsMax, undefined, () => {
      this.waiting.delete(manager);
      if (!this.joining.has(manager)) manager.startAgain();
    });
  }

  /** Asks whoever leads, until `done` does not return false. */
  private untilDone<T>(
    ask: (leader: NonNullable<SimManager['node']>) => Promise<T>,
    done: (answer: T) => boolean | void,
  ): void {
    const { scheduler, trace } = this.options;
    const again = (): void => {
      scheduler.schedule(RETRY_MS, undefined, () => this.untilDone(ask, done));
    };
    const leader = this.leader();
    const { node, process } = leader ?? {};
    if (leader === undefined || node === undefined || process === undefined) return again();
    let isSettled = false;
    const once = (run: () => void): void => {
      if (isSettled) return;
      isSettled = true;
      run();
    };
    scheduler.schedule(0, process, () => {
      ask(node).then(
        (answer) => {
          if (!process.isAlive) return;
          scheduler.schedule(1, undefined, () =>
            once(() => {
              if (done(answer) === false) again();
            }),
          );
        },
        (error: Error) => {
          if (!process.isAlive) return;
          trace.mark(scheduler.nowMs, 'operator', 'refused', error.message);
          scheduler.schedule(1, undefined, () => once(again));
        },
      );
    });
    scheduler.schedule(PATIENCE_MS, undefined, () => once(again));
  }
}
