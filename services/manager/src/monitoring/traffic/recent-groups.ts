/**
 * The most recently set entries of each group. Groups share the total limit equally, so that a flood in one cannot
 * push out the entries of another.
 */
export class RecentGroups<Entry> {
  private readonly limits: { readonly group: number; readonly total: number };
  private readonly groups = new Map<string, Map<string, Entry>>();

  constructor(limits: RecentGroups<Entry>['limits']) {
    this.limits = limits;
  }

  /** Oldest first. */
  entriesOf(group: string): Entry[] {
    return [...(this.groups.get(group)?.values() ?? [])];
  }

  update(group: string, key: string, change: (before: Entry | undefined) => Entry): void {
    const entries = this.groups.get(group) ?? new Map<string, Entry>();
    const entry = change(entries.get(key));
    entries.delete(key);
    this.groups.set(group, entries.set(key, entry));
    this.trim(entries);
  }

  /** Also trims the groups that have filled up while there were fewer. */
  keepOnly(isKept: (entry: Entry) => boolean): void {
    for (const [group, entries] of this.groups) {
      for (const [key, entry] of entries) if (!isKept(entry)) entries.delete(key);
      this.trim(entries);
      if (entries.size === 0) this.groups.delete(group);
    }
  }

  private trim(entries: Map<string, Entry>): void {
    const limit = Math.min(this.limits.group, Math.floor(this.limits.total / this.groups.size));
    for (const key of entries.keys()) {
      if (entries.size <= limit) return;
      entries.delete(key);
    }
  }
}
