import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { compareText } from '@skep/base';
import type { VolumePlugin } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { CsiPlugin } from './csi-plugin.ts';

/** More plugins than any node has; others are left out. */
const PLUGINS_MAX = 32;

/** The CSI plugins of the node: whoever listens on a socket `*.sock` in one directory. */
export class VolumePlugins {
  private readonly directory: string;
  private readonly logger: Logger;
  /** The sockets that did not answer last time, so that each is logged only once. */
  private silent: ReadonlySet<string> = new Set();
  /** Each plugin's socket by its name, as of the last `describe`. */
  private socketOf: ReadonlyMap<string, string> = new Map();

  constructor(directory: string, logger: Logger) {
    this.directory = directory;
    this.logger = logger;
  }

  /** Those that answer, in order of their names. */
  async describe(signal: AbortSignal): Promise<readonly VolumePlugin[]> {
    const sockets = await this.sockets();
    const found = await Promise.all(sockets.map(async (socket) => await this.identify(socket, signal)));
    this.silent = new Set(sockets.filter((_, at) => found[at] === undefined));
    this.socketOf = new Map(found.flatMap((one, at) => (one === undefined ? [] : [[one.name, sockets[at] ?? '']])));
    return found.filter((one) => one !== undefined).sort((a, b) => compareText(a.name, b.name));
  }

  /** Lets `work` use the plugin of that name. Throws when there is none. */
  async with<T>(name: string, signal: AbortSignal, work: (plugin: CsiPlugin) => Promise<T>): Promise<T> {
    if (!this.socketOf.has(name)) await this.describe(signal);
    const socket = this.socketOf.get(name);
    if (socket === undefined) throw new Error(`no plugin ${name} answers in ${this.directory}`);
    // Read its capabilities again, because a plugin can be replaced at any time.
    const plugin = await CsiPlugin.identify(socket, signal);
    try {
      return await work(plugin);
    } finally {
      plugin.close();
    }
  }

  private async identify(socket: string, signal: AbortSignal): Promise<VolumePlugin | undefined> {
    try {
      const plugin = await CsiPlugin.identify(socket, signal);
      plugin.close();
      return plugin.description;
    } catch (error) {
      if (!this.silent.has(socket)) this.logger.warn('volume-plugin-silent', { socket, error: String(error) });
      return undefined;
    }
  }

  private async sockets(): Promise<readonly string[]> {
    try {
      const names = (await readdir(this.directory)).filter((name) => name.endsWith('.sock')).sort(compareText);
      return names.slice(0, PLUGINS_MAX).map((name) => path.join(this.directory, name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }
}
