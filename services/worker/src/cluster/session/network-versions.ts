import type { NetworkState } from '@skep/contracts';

/** States on their way into the kernel. The agent carries the newest only, so more than a few are never needed. */
const PENDING_MAX = 64;

/**
 * Every session counts its network states from the start; this node counts on. A state gets a number of this node's own
 * when it comes in, and the kernel's acknowledgement of that number is translated back for the session that sent it, so
 * that what the kernel carried for an earlier session is never taken for an answer to this one.
 */
export class NetworkVersions {
  private newest: number;
  private told: NetworkState | undefined;
  /** The session's first state. Both numbers rise by one with each further state. */
  private first: { readonly own: number; readonly sent: number } | undefined;
  private pending: { readonly own: number; readonly sent: number }[] = [];

  /** `firstVersion` must exceed all that an earlier life of this process gave out: the wall time will do. */
  constructor(firstVersion: number) {
    this.newest = firstVersion;
  }

  /** The acknowledgements of an earlier session are of no use any more. */
  beginSession(): void {
    this.pending = [];
    this.first = undefined;
  }

  /** The last state of any session, for the next one to go on from. */
  get newestState(): NetworkState | undefined {
    return this.told;
  }

  /** The state under this node's own number. */
  take(state: NetworkState): NetworkState {
    this.told = state;
    this.newest += 1;
    this.first ??= { own: this.newest, sent: state.version };
    this.pending.push({ own: this.newest, sent: state.version });
    if (this.pending.length > PENDING_MAX) this.pending.shift();
    return { ...state, version: this.newest };
  }

  /** The session's version of a state; undefined when it is none of this session's. */
  sentAs(own: number): number | undefined {
    return this.first === undefined || own < this.first.own ? undefined : this.first.sent + own - this.first.own;
  }

  /** The session's newest version that the kernel carries now; undefined when it is none of this session's. */
  acknowledged(own: number): number | undefined {
    const carried = this.pending.filter((entry) => entry.own <= own).at(-1);
    this.pending = this.pending.filter((entry) => entry.own > own);
    return carried?.sent;
  }
}
