/** Versions a node may leave unacknowledged before the oldest are no longer kept apart. It only delays what waits. */
const UNACKNOWLEDGED_MAX = 64;

/**
 * The generation of the network model that a node has applied to its kernel. The session numbers the versions that it
 * sends. A generation that changes nothing for the node needs no version, and counts as applied once the last version
 * sent is.
 */
export class AppliedGeneration {
  /** The versions sent, with the newest generation that each of them still was right for; oldest first. */
  private sent: { readonly version: number; readonly generation: number }[] = [];
  private acknowledgedVersion = 0;
  private newest = -1;

  /** The newest generation that the kernel is known to carry; -1 before the first acknowledgement. */
  get generation(): number {
    return this.newest;
  }

  /** Whether the kernel carries all that was sent, and something was. */
  get isCurrent(): boolean {
    const last = this.sent.at(-1);
    return last !== undefined && last.version <= this.acknowledgedVersion;
  }

  noteSent(version: number, generation: number): void {
    this.sent.push({ version, generation });
    if (this.sent.length > UNACKNOWLEDGED_MAX) this.sent.shift();
  }

  /** What was sent last is right for this generation too. */
  noteUnchanged(generation: number): void {
    const last = this.sent.pop();
    if (last === undefined) return;
    this.sent.push({ version: last.version, generation: Math.max(last.generation, generation) });
    this.collect();
  }

  noteAcknowledged(version: number): void {
    this.acknowledgedVersion = Math.max(this.acknowledgedVersion, version);
    this.collect();
  }

  /** Takes the newest acknowledged version, and forgets those before it. */
  private collect(): void {
    const carried = this.sent.findLastIndex(({ version }) => version <= this.acknowledgedVersion);
    if (carried === -1) return;
    this.sent = this.sent.slice(carried);
    this.newest = Math.max(this.newest, this.sent[0]?.generation ?? -1);
  }
}
