import type { BootMoment } from '@skep/task-machine';
import { readSavedState, writeSavedState } from '../../base/saved-state.ts';

interface SavedContact extends BootMoment {
  readonly format: 1;
}

/** Saves when a manager last heard from this node. It is not flushed, since a record is void after a reboot. */
export class ContactFile {
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Undefined if the file is missing or damaged. The node then counts as partitioned. */
  async load(): Promise<BootMoment | undefined> {
    const saved = await readSavedState<SavedContact>(this.path, { bootId: 'string', sinceBootMs: 'number' });
    return saved && { bootId: saved.bootId, sinceBootMs: saved.sinceBootMs };
  }

  async save({ bootId, sinceBootMs }: BootMoment): Promise<void> {
    const saved: SavedContact = { format: 1, bootId, sinceBootMs };
    await writeSavedState(this.path, saved);
  }
}
