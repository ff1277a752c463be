/** How many unacknowledged versions are tracked. Dropping the oldest only delays the applied generation. */
const UNACKNOWLEDGED_MAX = 64;

/**
 * The generation of the network model that a node has applied to its kernel. The session numbers the versions that it
 * sends. A generation that changes nothing for the node needs no version, and counts as applied once the last version
 * sent is.
 */
export class AppliedGeneration {
  /** The versions sent, oldest first, each with the newest generation that it still covers. */
  private sent: { readonly version: number; readonly generation: number }[] = [];
  private acknowledgedVersion = 0;
  private newest = -1;

  /** The newest generation that the node is known to have applied. -1 before the first acknowledgement. */
  get generation(): number {
    return this.newest;
  }

  /** Whether at least one version was sent, and the node has acknowledged the last one. */
  get isCurrent(): boolean {
    const last = this.sent.at(-1);
    return last !== undefined && last.version <= this.acknowledgedVersion;
  }

  noteSent(version: number, generation: number): void {
    this.sent.push({ version, generation });
    if (this.sent.length > UNACKNOWLEDGED_MAX) this.sent.shift();
  }

  /** Records that the last version sent also covers this generation. */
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

  /** Advances to the newest acknowledged version, and drops the earlier ones. */
  private collect(): void {
    const applied = this.sent.findLastIndex(({ version }) => version <= this.acknowledgedVersion);
    if (applied === -1) return;
    this.sent = this.sent.slice(applied);
    this.newest = Math.max(this.newest, this.sent[0]?.generation ?? -1);
  }
}
