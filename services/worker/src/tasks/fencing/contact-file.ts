import type { BootMoment } from '@skep/task-machine';
import { readSavedState, writeSavedState } from '../../base/saved-state.ts';

interface SavedContact extends BootMoment {
  readonly format: 1;
}

/**
 * The last contact on disk, as a file that is replaced whole. It need not outlive a crash of the machine: no record
 * made before counts after one.
 */
export class ContactFile {
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Undefined when there is none, or what is there is not one: the node then counts as partitioned. */
  async load(): Promise<BootMoment | undefined> {
    const saved = await readSavedState<SavedContact>(this.path, { bootId: 'string', sinceBootMs: 'number' });
    return saved && { bootId: saved.bootId, sinceBootMs: saved.sinceBootMs };
  }

  async save({ bootId, sinceBootMs }: BootMoment): Promise<void> {
    const saved: SavedContact = { format: 1, bootId, sinceBootMs };
    await writeSavedState(this.path, saved);
  }
}
