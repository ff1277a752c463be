import type { Archive } from '@skep/ports';

/** Says which external archive is in use, if any. The embedded archive is always fed, and is the fallback for reads. */
export class ArchiveHolder {
  private readonly listeners = new Set<() => void>();
  private current: Archive | undefined;

  get external(): Archive | undefined {
    return this.current;
  }

  /** Switches archives, and closes the previous one. The new one need not be reachable yet. */
  async use(archive: Archive | undefined): Promise<void> {
    const previous = this.current;
    if (archive === previous) return;
    this.current = archive;
    for (const listener of this.listeners) listener();
    await previous?.close();
  }

  /** Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }
}
