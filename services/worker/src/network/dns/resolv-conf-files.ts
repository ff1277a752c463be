import { rmSync } from 'node:fs';
import { chmod, mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { renderResolvConf, type ResolvConf } from '@skep/adapter-dns';
import { assert } from '@skep/base';

/** World-readable, because a container's processes may run as any user. */
const FILE_MODE = 0o644;

/** The resolv.conf of each task, as a file that is mounted into its container. */
export class ResolvConfFiles {
  private readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
  }

  /** Writes the file atomically, and returns its path. */
  async write(taskId: string, conf: ResolvConf): Promise<string> {
    const path = this.pathOf(taskId);
    await mkdir(this.directory, { recursive: true });
    await writeFile(`${path}.new`, renderResolvConf(conf));
    // Set the mode explicitly, so that it does not depend on the umask.
    await chmod(`${path}.new`, FILE_MODE);
    await rename(`${path}.new`, path);
    return path;
  }

  /** Makes the files of running tasks readable. "swarmctl doctor" advises a restart of the worker for that. */
  async repairModes(): Promise<void> {
    const names = await readdir(this.directory).catch(() => []);
    // Ignore errors: a file that was removed in the meantime needs no repair.
    await Promise.allSettled(names.map((name) => chmod(`${this.directory}/${name}`, FILE_MODE)));
  }

  /** Synchronous, because an asynchronous removal could delete the file after the task was prepared again. */
  remove(taskId: string): void {
    rmSync(this.pathOf(taskId), { force: true });
  }

  async removeAll(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
  }

  private pathOf(taskId: string): string {
    assert(/^[A-Za-z0-9_-]+$/.test(taskId), `"${taskId}" must be a task id`);
    return `${this.directory}/${taskId}.conf`;
  }
}
