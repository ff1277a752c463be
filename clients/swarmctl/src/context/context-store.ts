import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';

/** Stands for the local socket. */
export const DEFAULT_CONTEXT = 'default';

/** A user's way into one cluster. */
export interface Context {
  readonly user: string;
  readonly clusterId: string;
  /** host:port of the managers' cluster ports, in the order in which they are tried. */
  readonly managerAddresses: readonly string[];
  readonly rootCertificatePem: string;
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

/** A way into one cluster through the sockets of its machines. */
export interface SshContext {
  readonly transport: 'ssh';
  /** Empty while `node add` creates the cluster. */
  readonly clusterId: string;
  /** ssh://… of the machines that were added, in the order in which they are tried. Any of them may be a manager. */
  readonly managerAddresses: readonly string[];
}

/** A context by name. */
export interface ChosenContext {
  readonly name: string;
  readonly store: ContextStore;
}

const NAME = /^[a-z0-9][\w.+-]{0,63}$/i;
const TEXT_FIELDS = ['user', 'clusterId', 'rootCertificatePem', 'certificatePem', 'privateKeyPem'] as const;

/** The contexts of the user who runs swarmctl: one private file each, and a file that names the current one. */
export class ContextStore {
  /** Undefined in an environment without a home directory. */
  private readonly directory: string | undefined;

  constructor(environment: Terminal['environment']) {
    const home = environment['HOME'] || environment['USERPROFILE'];
    const base = environment['XDG_CONFIG_HOME'] || (home && path.join(home, '.config'));
    this.directory = environment['SKEP_CONFIG'] || (base ? path.join(base, 'skep') : undefined);
  }

  current(): string {
    if (this.directory === undefined || !existsSync(this.pathOf('current-context'))) return DEFAULT_CONTEXT;
    return withFile(this.pathOf('current-context'), (file) => readFileSync(file, 'utf8')).trim() || DEFAULT_CONTEXT;
  }

  use(name: string): void {
    if (name !== DEFAULT_CONTEXT) this.read(name);
    replaceFile(this.pathOf('current-context'), `${name}\n`);
  }

  names(): readonly string[] {
    if (this.directory === undefined || !existsSync(this.pathOf('contexts'))) return [];
    const files = withFile(this.pathOf('contexts'), (directory) => readdirSync(directory));
    return files.flatMap((file) => (file.endsWith('.json') ? [file.slice(0, -'.json'.length)] : [])).sort();
  }

  has(name: string): boolean {
    return existsSync(this.fileOf(name));
  }

  read(name: string): Context | SshContext {
    const file = this.existingFileOf(name);
    const text = withFile(file, () => readFileSync(file, 'utf8'));
    const context = parseContext(text) ?? parseSshContext(text);
    if (context !== undefined) return context;
    const remedy = `Import its bundle again with "swarmctl context import --force ${name} FILE".`;
    throw new CliError('failed', `The context file ${file} is damaged. ${remedy}`);
  }

  write(name: string, context: Context | SshContext): void {
    replaceFile(this.fileOf(name), `${JSON.stringify(context, undefined, 2)}\n`);
  }

  /** Returns false, and changes nothing, if the context exists. */
  create(name: string, context: SshContext): boolean {
    return replaceFile(this.fileOf(name), `${JSON.stringify(context, undefined, 2)}\n`, { isNew: true });
  }

  remove(name: string): void {
    const file = this.existingFileOf(name);
    if (this.current() === name) this.use(DEFAULT_CONTEXT);
    withFile(file, () => rmSync(file));
  }

  private existingFileOf(name: string): string {
    if (this.has(name)) return this.fileOf(name);
    throw new CliError('usage', `There is no context "${name}". See "swarmctl context ls".`);
  }

  private fileOf(name: string): string {
    if (name === DEFAULT_CONTEXT) {
      throw new CliError('usage', `The context "${name}" stands for the local socket, and cannot be changed.`);
    }
    if (NAME.test(name)) return this.pathOf('contexts', `${name}.json`);
    const expected = 'Use 1 to 64 letters, digits and "_.+-", starting with a letter or digit.';
    throw new CliError('usage', `Invalid context name "${name}". ${expected}`);
  }

  private pathOf(...names: readonly string[]): string {
    if (this.directory !== undefined) return path.join(this.directory, ...names);
    throw new CliError('usage', 'Cannot locate the contexts: HOME is not set. Set HOME or SKEP_CONFIG.');
  }
}

/** Undefined unless the text is a complete context in JSON. */
export function parseContext(text: string): Context | undefined {
  try {
    const context = JSON.parse(text) as Record<keyof Context, unknown>;
    const addresses = context.managerAddresses;
    const hasAddresses =
      Array.isArray(addresses) &&
      addresses.length > 0 &&
      addresses.every((one) => /^[\w.:[\]-]+:\d{1,5}$/.test(one as string));
    const hasTexts = TEXT_FIELDS.every((field) => typeof context[field] === 'string');
    return hasAddresses && hasTexts ? (context as Context) : undefined;
  } catch {
    return undefined;
  }
}

function parseSshContext(text: string): SshContext | undefined {
  try {
    const context = JSON.parse(text) as SshContext;
    const { transport, clusterId, managerAddresses } = context as Record<keyof SshContext, unknown>;
    const hasAddresses =
      Array.isArray(managerAddresses) && managerAddresses.every((one) => /^ssh:/.test(one as string));
    return transport === 'ssh' && typeof clusterId === 'string' && hasAddresses ? context : undefined;
  } catch {
    return undefined;
  }
}

/** Returns false if the file must be new and is not. */
function replaceFile(file: string, text: string, { isNew = false } = {}): boolean {
  return withFile(file, () => {
    mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
    const unfinished = `${file}.${process.pid}`;
    writeFileSync(unfinished, text, { mode: 0o600 });
    try {
      (isNew ? linkSync : renameSync)(unfinished, file);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
      throw error;
    } finally {
      rmSync(unfinished, { force: true });
    }
  });
}

function withFile<T>(file: string, use: (file: string) => T): T {
  try {
    return use(file);
  } catch (cause) {
    const remedy = 'Fix its permissions, or set SKEP_CONFIG to another directory.';
    throw new CliError('failed', `Cannot use ${file} (${(cause as NodeJS.ErrnoException).code}). ${remedy}`, { cause });
  }
}
