import { readdirSync, rmSync } from 'node:fs';
import { access, chmod, chown, mkdir, open, rename, rm } from 'node:fs/promises';
import { assert } from '@skep/base';
import type { FileContent, NodeFiles, Task } from '@skep/contracts';
import {
  type ContainerFile,
  containerFilesOf,
  containerPath,
  expandTemplate,
  type FileKind,
  type TemplateContainer,
  type TemplateContext,
} from '@skep/objects';
import type { FileOwner, MountedFile } from '@skep/ports';
import type { MemoryDirectory } from './memory-directory.ts';

/** The most cached files that a node may report. The leader sends any others again. */
const HELD_IDS_MAX = 10_000;

export interface TaskFilesOptions {
  readonly nodeId: string;
  /** For secrets, which may never be on a disk. */
  readonly memory: MemoryDirectory;
  /** For configs. */
  readonly directory: string;
}

/**
 * Caches the contents of secrets and configs, and writes the files that containers mount read-only. The files outlive
 * this process, so that containers keep running without it. A task's files are removed when its container ends.
 */
export class TaskFiles {
  private readonly options: TaskFilesOptions;
  private readonly contents = new Map<string, FileContent>();

  constructor(options: TaskFilesOptions) {
    this.options = options;
  }

  /** The files whose contents the managers need not send again. */
  get retainedIds(): readonly string[] {
    return [...this.contents.keys()].slice(0, HELD_IDS_MAX);
  }

  /** Takes what the managers have sent, and forgets what they say is not needed any more. */
  take({ fileIds, contents }: NodeFiles): void {
    for (const content of contents) this.contents.set(content.id, content);
    const wanted = new Set(fileIds);
    for (const id of [...this.contents.keys()]) if (!wanted.has(id)) this.contents.delete(id);
  }

  /**
   * Writes a task's missing files, and returns their mounts. Call it again before the start, since a reboot loses the
   * files in memory. Rejects if the managers have not sent one yet. `root` has the host's IDs for the container's root
   * user, which are added to each file's owner.
   */
  async write(task: Task, context: TemplateContext, root: FileOwner): Promise<readonly MountedFile[]> {
    const files = containerFilesOf(task.spec.container);
    if (files.some(({ kind }) => kind === 'secret')) await this.options.memory.ensure();
    const mounts: MountedFile[] = [];
    for (const [index, file] of files.entries()) {
      // A task may have the same secret in several places, with other owners.
      const name = `${index}.${file.name}`;
      const owned = { ...file, uid: root.uid + file.uid, gid: root.gid + file.gid };
      const source =
        (await this.findFile(task.id, file.kind, name)) ?? (await this.makeFile(task, owned, name, context));
      mounts.push({ source, target: file.path });
    }
    return mounts;
  }

  /** A config is also looked for in the secrets' directory, where it is written if its template includes a secret. */
  private async findFile(taskId: string, kind: FileKind, name: string): Promise<string | undefined> {
    for (const place of kind === 'secret' ? (['secret'] as const) : KINDS) {
      const path = `${this.directoryOf(place, taskId)}/${name}`;
      if (await isThere(path)) return path;
    }
    return undefined;
  }

  private async makeFile(task: Task, file: ContainerFile, name: string, context: TemplateContext): Promise<string> {
    const { content, isSecret } = this.contentOf(task, file, context);
    const directory = this.directoryOf(isSecret ? 'secret' : 'config', task.id);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await this.writeFile(`${directory}/${name}`, file, content);
    return `${directory}/${name}`;
  }

  /** The task's directory in memory, which is removed with its files. Call `ensureMemory` before creating it. */
  memoryPathOf(taskId: string): string {
    return this.directoryOf('secret', taskId);
  }

  ensureMemory(): Promise<void> {
    return this.options.memory.ensure();
  }

  taskIdsInMemory(): readonly string[] {
    return namesIn(this.rootOf('secret'));
  }

  /** Synchronous, because a delayed removal could delete the files of a task that has been prepared again. */
  remove(taskId: string): void {
    for (const kind of KINDS) rmSync(this.directoryOf(kind, taskId), { recursive: true, force: true });
  }

  /** Removes what is left of tasks that the node does not have. */
  sweep(isWanted: (taskId: string) => boolean): void {
    for (const kind of KINDS) {
      for (const taskId of namesIn(this.rootOf(kind))) if (!isWanted(taskId)) this.remove(taskId);
    }
  }

  /** Removes the files of all tasks, when the node leaves its cluster. */
  removeAll(): void {
    for (const kind of KINDS) rmSync(this.rootOf(kind), { recursive: true, force: true });
  }

  private contentOf(
    task: Task,
    file: ContainerFile,
    context: TemplateContext,
  ): { readonly content: Buffer; readonly isSecret: boolean } {
    const { data, template } = this.sent(file);
    const content = Buffer.from(data, 'base64');
    let isSecret = file.kind === 'secret';
    if (template !== true) return { content, isSecret };
    const read = (kind: FileKind, target: string): string | undefined => {
      const path = containerPath(kind, { source: target, name: '', target, uid: 0, gid: 0 });
      const other = containerFilesOf(task.spec.container).find((known) => known.kind === kind && known.path === path);
      isSecret ||= kind === 'secret';
      return other === undefined ? undefined : Buffer.from(this.sent(other).data, 'base64').toString();
    };
    const container: TemplateContainer = {
      env: (name) => {
        const line = task.spec.container.env.findLast((known) => known.startsWith(`${name}=`));
        return line === undefined ? undefined : expandTemplate(line, context).slice(name.length + 1);
      },
      secret: (target) => read('secret', target),
      config: (target) => read('config', target),
    };
    return { content: Buffer.from(expandTemplate(content.toString(), { ...context, container })), isSecret };
  }

  private sent({ id, kind, name }: ContainerFile): FileContent {
    const content = this.contents.get(id);
    if (content === undefined) throw new Error(`The managers have not sent the ${kind} "${name}" yet.`);
    return content;
  }

  private async writeFile(path: string, { mode, uid, gid }: ContainerFile, content: Buffer): Promise<void> {
    const draft = `${path}.new`;
    // A draft that was left by a crash may already have another owner and mode, so it is not reused.
    await rm(draft, { force: true });
    const file = await open(draft, 'wx', 0o600);
    try {
      await file.writeFile(content);
      await file.datasync();
    } finally {
      await file.close();
    }
    await chmod(draft, mode);
    if (uid !== 0 || gid !== 0) await chown(draft, uid, gid);
    await rename(draft, path);
  }

  private directoryOf(kind: FileKind, taskId: string): string {
    assert(/^[A-Za-z0-9_-]+$/.test(taskId), `"${taskId}" must be a task id`);
    return `${this.rootOf(kind)}/${taskId}`;
  }

  private rootOf(kind: FileKind): string {
    const { memory, directory, nodeId } = this.options;
    return kind === 'secret' ? `${memory.path}/${nodeId}` : directory;
  }
}

const KINDS: readonly FileKind[] = ['secret', 'config'];

async function isThere(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
