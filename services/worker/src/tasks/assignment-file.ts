import type { Task } from '@skep/contracts';
import { readSavedState, writeSavedState } from '../base/saved-state.ts';

/** An outage of the engine that began with `live-restore`, by the wall clock. */
export interface KeptOutage {
  readonly fromMs: number;
  /** When it was last known to go on. */
  readonly seenAtMs: number;
}

/** What a worker must know to go on when it starts again and no manager can be reached. Never a secret's content. */
interface SavedAssignments {
  readonly format: 1;
  /** Each with the newest status that this node observed. */
  readonly tasks: readonly Task[];
  readonly outage?: KeptOutage | undefined;
}

/** The node's assignments on disk, as a file that is replaced whole. */
export class AssignmentFile {
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** The tasks that were last saved. Empty if the file is missing, damaged or of another format. */
  async load(): Promise<readonly Task[]> {
    const shape = { tasks: [{ id: 'string', spec: {}, status: {} }] } as const;
    return (await readSavedState<SavedAssignments>(this.path, shape))?.tasks ?? [];
  }

  async loadOutage(): Promise<KeptOutage | undefined> {
    const shape = { outage: { fromMs: 'number', seenAtMs: 'number' } } as const;
    return (await readSavedState<SavedAssignments>(this.path, shape))?.outage;
  }

  async save(tasks: readonly Task[], outage?: KeptOutage): Promise<void> {
    const saved: SavedAssignments = { format: 1, tasks, outage };
    await writeSavedState(this.path, saved, { flush: true });
  }
}
