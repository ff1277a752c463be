import type { Task } from '@skep/contracts';
import { readSavedState, writeSavedState } from '../base/saved-state.ts';

/** What a worker must know to go on when it starts again and no manager can be reached. Never a secret's content. */
interface SavedAssignments {
  readonly format: 1;
  /** Each with the newest status that this node observed. */
  readonly tasks: readonly Task[];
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

  async save(tasks: readonly Task[]): Promise<void> {
    const saved: SavedAssignments = { format: 1, tasks };
    await writeSavedState(this.path, saved, { flush: true });
  }
}
