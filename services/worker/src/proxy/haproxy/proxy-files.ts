import { chmod, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readIfPresent, writeFileAtomic } from '@skep/adapter-state-dir';
import { JAIL } from '../render/render-common.ts';
import type { NodeProxyOptions } from '../proxy-options.ts';
import type { ProxyCredentials } from '../proxy-plan.ts';

const CREDENTIALS_FILE = 'credentials.json';
const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

interface StoredCredentials {
  readonly certificates: [string, { chainPem: string; keyPem: string }][];
  readonly passwordFiles: [string, string][];
}

/** The proxy's two directories. Only root can enter them. */
export class ProxyFiles {
  private readonly options: Pick<NodeProxyOptions, 'stateDirectory' | 'runDirectory' | 'logger'>;
  private written = new Map<string, string>();
  private savedCredentials: string | undefined;

  constructor(options: ProxyFiles['options']) {
    this.options = options;
  }

  async create(): Promise<void> {
    const jail = path.join(this.options.runDirectory, JAIL);
    await mkdir(this.options.runDirectory, { recursive: true, mode: DIRECTORY_MODE });
    await mkdir(jail, { recursive: true });
    await chmod(jail, 0o755);
    this.written = new Map();
  }

  /** Writes the files that have changed, and removes the certificates and pages that are not among them. */
  async write(files: ReadonlyMap<string, string>): Promise<void> {
    const { runDirectory } = this.options;
    const before = this.written;
    this.written = new Map();
    for (const [name, content] of files) {
      if (before.get(name) !== content) await writeFile(path.join(runDirectory, name), content, { mode: FILE_MODE });
    }
    for (const name of await readdir(runDirectory)) {
      if (/\.(pem|html)$/.test(name) && !files.has(name)) await rm(path.join(runDirectory, name));
    }
    this.written = new Map(files);
  }

  async saveCredentials({ certificates, passwordFiles }: ProxyCredentials): Promise<void> {
    const { stateDirectory } = this.options;
    const stored: StoredCredentials = { certificates: [...certificates], passwordFiles: [...passwordFiles] };
    const text = JSON.stringify(stored);
    if (text === this.savedCredentials) return;
    await mkdir(stateDirectory, { recursive: true, mode: DIRECTORY_MODE });
    await writeFileAtomic(path.join(stateDirectory, CREDENTIALS_FILE), text, FILE_MODE);
    this.savedCredentials = text;
  }

  /** Empty if there are none, or the file is damaged. The leader sends them again. */
  async loadCredentials(): Promise<ProxyCredentials> {
    const file = path.join(this.options.stateDirectory, CREDENTIALS_FILE);
    try {
      const stored = JSON.parse((await readIfPresent(file)) ?? '{}') as Partial<StoredCredentials>;
      return { certificates: new Map(stored.certificates), passwordFiles: new Map(stored.passwordFiles) };
    } catch {
      // A parser's error would quote the keys.
      this.options.logger.warn('proxy.credentials-unreadable', { file });
      return { certificates: new Map(), passwordFiles: new Map() };
    }
  }

  async remove(): Promise<void> {
    this.savedCredentials = undefined;
    await rm(this.options.stateDirectory, { recursive: true, force: true });
    await rm(this.options.runDirectory, { recursive: true, force: true });
  }
}
