import type { NetworkState } from '@skep/contracts';

/** The most unacknowledged states to remember. The network agent applies only the newest, so a few are enough. */
const PENDING_MAX = 64;

/**
 * Translates between two numberings of network states. The leader's versions restart in each session, so each state
 * gets a local version that always rises. Acknowledgements are translated back, and one for a state of an earlier
 * session is never mistaken for an answer in this session.
 */
export class NetworkVersions {
  private newest: number;
  private told: NetworkState | undefined;
  /** The session's first state. Both numbers rise by one with each further state. */
  private first: { readonly own: number; readonly sent: number } | undefined;
  private pending: { readonly own: number; readonly sent: number }[] = [];

  /** `firstVersion` must exceed every version from before the worker restarted, as the wall time does. */
  constructor(firstVersion: number) {
    this.newest = firstVersion;
  }

  /** The acknowledgements of an earlier session are of no use any more. */
  beginSession(): void {
    this.pending = [];
    this.first = undefined;
  }

  /** The last state received, in any session. A new session can then be sent only the differences from it. */
  get newestState(): NetworkState | undefined {
    return this.told;
  }

  /** Records a received state, and returns it with its local version. */
  take(state: NetworkState): NetworkState {
    this.told = state;
    this.newest += 1;
    this.first ??= { own: this.newest, sent: state.version };
    this.pending.push({ own: this.newest, sent: state.version });
    if (this.pending.length > PENDING_MAX) this.pending.shift();
    return { ...state, version: this.newest };
  }

  /** Translates a local version to the leader's. Undefined if the state came in an earlier session. */
  sentAs(own: number): number | undefined {
    return this.first === undefined || own < this.first.own ? undefined : this.first.sent + own - this.first.own;
  }

  /** Records that the kernel has a local version. Returns the leader's version to acknowledge, if there is one. */
  acknowledged(own: number): number | undefined {
    const carried = this.pending.filter((entry) => entry.own <= own).at(-1);
    this.pending = this.pending.filter((entry) => entry.own > own);
    return carried?.sent;
  }
}
