import type { ClusterEncryption, ControlMethods, NetworkFinding } from '@skep/contracts';
import {
  deepEqual,
  describeObstacles,
  ENCRYPTION_STAGE,
  findAwayNodes,
  findNodesBehind,
  hasWorker,
  isBrokenPath,
} from '@skep/objects';
import { ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import { type ChangeEvent, updateOf } from '@skep/store';
import { CLUSTER_KEY, KeyedJobs, type LoopDependencies } from '../state/reconcile/keyed-jobs.ts';
import { proposeUntilApplied } from '../state/reconcile/propose-changes.ts';
import { awaitsProbe } from './encryption-stage.ts';

/** How long the probes of one step may take. It is short, because traffic may be lost all this time. */
const PROOF_DEADLINE_MS = 25_000;
const PROBE_MS = 3_000;
const RETRY_MS = 250;
/** A busy node can miss the probes of one round. */
const BROKEN_ROUNDS_MAX = 2;
const FINDINGS_NAMED_MAX = 10;

interface GuardDependencies extends LoopDependencies {
  readonly control: Pick<RpcHandlers<ControlMethods>, 'diagnoseNetwork'>;
}

interface Step {
  readonly next: ClusterEncryption;
  readonly withdrawn: ClusterEncryption;
  readonly isObstacle: (finding: NetworkFinding) => boolean;
  readonly whenBroken: string;
}

/** A path that is broken in clear text is no obstacle: a firewall may pass only WireGuard. */
const ENTERING_TUNNELS: Step = {
  next: { enabled: true, stage: ENCRYPTION_STAGE.sending },
  withdrawn: { enabled: false, stage: ENCRYPTION_STAGE.tunnels },
  isObstacle: ({ code }) => code === 'tunnel-blocked',
  whenBroken: 'The tunnels would lose traffic, so none was sent through them.',
};

const REFUSING_CLEAR_TEXT: Step = {
  next: { enabled: true, stage: ENCRYPTION_STAGE.enforced, probed: true },
  withdrawn: { enabled: false, stage: ENCRYPTION_STAGE.sending },
  isObstacle: isBrokenPath,
  whenBroken: 'The tunnels do not carry all traffic.',
};

const LEAVING_TUNNELS: Step = {
  next: { enabled: false, stage: ENCRYPTION_STAGE.tunnels },
  withdrawn: REFUSING_CLEAR_TEXT.next,
  isObstacle: ({ code }) => code === 'clear-path-blocked',
  whenBroken: 'Traffic would be lost without the tunnels.',
};

type Round = { readonly kind: 'passed' } | { readonly kind: 'broken' | 'unknown'; readonly why: string };

/**
 * Probes the tunnels before nodes send through them, because a handshake does not show that a node's firewall lets
 * VXLAN out of a tunnel, and again before clear text is refused. It also probes the path in clear text before traffic
 * returns to it. Each time it takes the next step, or withdraws the request. A new leader starts over.
 */
export class EncryptionGuard extends KeyedJobs<GuardDependencies> {
  readonly name = 'encryption-guard';

  protected override follow(event: ChangeEvent): void {
    if (event.kind === 'node' && awaitsProbe(this.dependencies.store.view)) this.mark(CLUSTER_KEY);
    if (event.kind !== 'cluster' || event.action !== 'updated') return;
    if (deepEqual(event.previous.encryption, event.object.encryption)) this.mark(CLUSTER_KEY);
    else this.restart(CLUSTER_KEY);
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<undefined> {
    const { store } = this.dependencies;
    const encryption = store.view.cluster()?.encryption;
    if (encryption === undefined || !awaitsProbe(store.view)) return;
    const step = stepFrom(encryption);
    const encryptionFailure = await this.findFailure(step, signal);
    const outcome =
      encryptionFailure === undefined ? { encryption: step.next } : { encryption: step.withdrawn, encryptionFailure };
    await proposeUntilApplied(this.dependencies, signal, () => {
      const cluster = store.view.cluster();
      return cluster && updateOf('cluster', { ...cluster, ...outcome });
    });
  }

  private async findFailure(step: Step, signal: AbortSignal): Promise<string | undefined> {
    const { clock } = this.dependencies;
    const untilMs = clock.monotonicMs() + PROOF_DEADLINE_MS;
    for (let brokenCount = 0; ; await clock.sleep(RETRY_MS, signal)) {
      signal.throwIfAborted();
      const round = await this.probe(step, signal).catch((error: unknown): Round => {
        if (!(error instanceof RpcError)) throw error;
        return { kind: 'unknown', why: error.message };
      });
      if (round.kind === 'passed') return undefined;
      if (round.kind === 'broken') brokenCount += 1;
      // Turning off must stay possible in a cluster that is in trouble.
      else if (!step.next.enabled) return undefined;
      else if (clock.monotonicMs() >= untilMs) return `The tunnels could not be probed in time. ${round.why}`;
      if (brokenCount === BROKEN_ROUNDS_MAX) return `${step.whenBroken} ${round.why}`;
    }
  }

  private async probe(step: Step, signal: AbortSignal): Promise<Round> {
    const { store, control } = this.dependencies;
    const all = store.view.list('node');
    const behind = findNodesBehind(store.view.cluster()?.encryption, all);
    if (behind.length > 0) return { kind: 'unknown', why: describeObstacles(behind) };
    // A manager without a worker has no tunnels, and would not answer.
    const workers = all.filter(hasWorker);
    const away = new Set(findAwayNodes(workers));
    const nodes = workers.filter((node) => !away.has(node)).map(({ id }) => id);
    if (nodes.length < 2) return { kind: 'passed' };
    const { findings } = await control.diagnoseNetwork({ durationMs: PROBE_MS, nodes }, ownCall(signal));
    const broken = findings.filter(step.isObstacle);
    if (broken.length > 0) return { kind: 'broken', why: describeFindings(broken) };
    const silent = findings.filter(({ code }) => code === 'node-silent');
    return silent.length > 0 ? { kind: 'unknown', why: describeFindings(silent) } : { kind: 'passed' };
  }
}

function stepFrom({ enabled, stage }: ClusterEncryption): Step {
  if (!enabled) return LEAVING_TUNNELS;
  return stage === ENCRYPTION_STAGE.sending ? REFUSING_CLEAR_TEXT : ENTERING_TUNNELS;
}

function describeFindings(findings: readonly NetworkFinding[]): string {
  const named = findings.slice(0, FINDINGS_NAMED_MAX);
  return [...named.map(({ message }) => message), ...new Set(named.map(({ remedy }) => remedy))].join(' ');
}
