import type { NetworkState, SilentPath } from '@skep/contracts';
import { deepEqual, type ReservedRanges } from '@skep/objects';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { EncryptionPlane } from '../encryption/encryption-plane.ts';
import type { TunnelProbe } from '../encryption/tunnel-probe.ts';
import { meshAddress, PATH_PROBE_PORT } from '../model/data-plane-names.ts';
import { computeSharedPaths, type SharedPath } from './shared-paths.ts';

/** The pause between two rounds. */
const PAUSE_MS = 5_000;
/** How long a round waits for answers. A kernel sends a peer at least one ICMP error a second. */
const ROUND_MS = 2_000;
/** A round that took longer means that this worker has stalled, and may not have read its answers. */
const ROUND_MS_MAX = 2 * ROUND_MS;
/** How many paths a round takes from the rotation. */
const ROTATION_PATHS_MAX = 16;
/** How many unanswered paths are probed in every round. It also bounds the report, which is stored. */
const SUSPECTS_MAX = 32;
/** A path is reported after this many unanswered rounds in a row, which take 16 s. */
const MISSES_MIN = 3;

export interface PathWatchDependencies {
  readonly nodeId: string;
  readonly ranges: ReservedRanges;
  /** The state that the kernel has. */
  readonly state: () => NetworkState | undefined;
  readonly encryption: Pick<EncryptionPlane, 'destinations'>;
  readonly hasSession: () => boolean;
  /** Resolves to the names of the destinations that did not answer. */
  readonly probe: (probe: TunnelProbe, signal: AbortSignal) => Promise<readonly string[]>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Keeps probing the tunnels that may carry this node's traffic, a bounded number in each round. It only reports
 * silence. The managers decide whether that is a problem, because they know whether the other node is up.
 */
export class PathWatch implements Runnable {
  readonly name = 'path-watch';
  private readonly parts: PathWatchDependencies;
  private known: { readonly state: NetworkState | undefined; readonly paths: readonly SharedPath[] } | undefined;
  /** Where the rotation continues. */
  private position = 0;
  /** A path's name -> its unanswered rounds in a row, oldest suspect first. */
  private misses: ReadonlyMap<string, number> = new Map();
  private reported: readonly SilentPath[] = [];

  constructor(parts: PathWatchDependencies) {
    this.parts = parts;
  }

  /** As of the last round. */
  get silent(): readonly SilentPath[] {
    return this.reported;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.probeRound(signal);
      await this.parts.clock.sleep(PAUSE_MS, signal);
    }
  }

  private async probeRound(signal: AbortSignal): Promise<void> {
    const { probe, hasSession, clock } = this.parts;
    const paths = this.nextPaths();
    const startedAtMs = clock.monotonicMs();
    const request = { destinations: this.destinationsOf(paths), port: PATH_PROBE_PORT, durationMs: ROUND_MS };
    const unanswered = await probe(request, signal);
    if (signal.aborted) return;
    // A node that is cut off from the leader too would return with a report that is no longer true.
    const isTrusted = hasSession() && clock.monotonicMs() - startedAtMs <= ROUND_MS_MAX;
    this.misses = computeMisses(this.misses, unanswered, isTrusted);
    this.report(paths.filter(({ name }) => (this.misses.get(name) ?? 0) >= MISSES_MIN));
  }

  /** The suspects, and the next paths of the rotation. */
  private nextPaths(): readonly SharedPath[] {
    const state = this.parts.state();
    if (this.known === undefined || this.known.state !== state) {
      this.known = { state, paths: state === undefined ? [] : computeSharedPaths(state, this.parts.nodeId) };
    }
    const { paths } = this.known;
    const from = this.position < paths.length ? this.position : 0;
    this.position = from + ROTATION_PATHS_MAX;
    return paths.filter(({ name }, index) => this.misses.has(name) || (index >= from && index < this.position));
  }

  /** Leaves out the encrypted paths that have no tunnel, as when the peer has no key. */
  private destinationsOf(paths: readonly SharedPath[]): ReadonlyMap<string, string> {
    const { destinations } = this.parts.encryption;
    return new Map(
      paths.flatMap(({ name, nodeId, meshIndex, isEncrypted }) => {
        const address = isEncrypted ? destinations?.get(nodeId) : meshAddress(meshIndex, this.parts.ranges);
        return address === undefined ? [] : [[name, address] as const];
      }),
    );
  }

  private report(paths: readonly SharedPath[]): void {
    const silent = paths.map(({ nodeId, udpPorts, sends }) => ({ nodeId, udpPorts, sends }));
    if (deepEqual(silent, this.reported)) return;
    this.reported = silent;
    this.parts.logger.info('network.silent-paths', { paths: paths.map(({ name }) => name) });
    this.parts.onChange();
  }
}

/**
 * Counts a round that probed every suspect. Older suspects keep their places, so that a full report does not change
 * with the rotation. A round that is not trusted can clear a reported path, but makes all other counts start again.
 */
function computeMisses(
  before: ReadonlyMap<string, number>,
  unanswered: readonly string[],
  isTrusted: boolean,
): ReadonlyMap<string, number> {
  const remaining = [...before].filter(([name]) => unanswered.includes(name));
  if (!isTrusted) return new Map(remaining.filter(([, count]) => count >= MISSES_MIN));
  const names = new Set([...remaining.map(([name]) => name), ...unanswered]);
  return new Map([...names].slice(0, SUSPECTS_MAX).map((name) => [name, (before.get(name) ?? 0) + 1]));
}
