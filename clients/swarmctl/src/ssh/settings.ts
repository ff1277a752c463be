import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type SshAddress, sshTarget } from './address.ts';

/** `ssh -G` does not connect, but it may look up names and run the commands of "Match exec". */
const READ_TIMEOUT_MS = 5_000;

/** What the user's configuration of `ssh` says about one account. */
export interface SshSettings {
  /** As `ssh -G` prints them. Empty if it fails. */
  readonly text: string;
  /** The debug output, which names the files that were read. */
  readonly log: string;
}

export function readSettings(address: SshAddress, flags: readonly string[] = []): Promise<SshSettings> {
  return new Promise((resolve) => {
    const args = ['-G', '-vvv', ...flags, ...sshTarget(address)];
    execFile('ssh', args, { timeout: READ_TIMEOUT_MS }, (error, text, log) =>
      resolve({ text: error ? '' : text, log }),
    ).stdin?.end();
  });
}

/** `name` is in lower case. */
export function settingOf({ text }: SshSettings, name: string): string | undefined {
  return new RegExp(`^${name} (.+)$`, 'm').exec(text)?.[1];
}

/** Options that give up a silent machine after 30 s at most, unless the user has chosen other times. */
export function timeoutOptions(settings: SshSettings): readonly string[] {
  const interval = settingOf(settings, 'serveraliveinterval') ?? '0';
  // Debian's ssh has another default in batch mode.
  const isDefault = interval === '0' || (interval === '300' && settingOf(settings, 'batchmode') === 'yes');
  return [
    ...((settingOf(settings, 'connecttimeout') ?? 'none') === 'none' ? ['ConnectTimeout=20'] : []),
    ...(isDefault ? ['ServerAliveInterval=10'] : []),
  ];
}

/**
 * The Control… settings that apply if `defaults` follow the user's files. `ssh -G` alone prints the same for an
 * explicit "ControlMaster no" or "ControlPath none" as for no setting at all. Throws if a file cannot be used.
 */
export async function withControlDefaults(
  address: SshAddress,
  { log }: SshSettings,
  defaults: string,
  scratchFile: string,
): Promise<SshSettings> {
  const filesOf = (pattern: RegExp): string[] => [...log.matchAll(pattern)].map(([, file = '']) => file);
  const files = filesOf(/Reading configuration data (.+)$/gm);
  if (!files.some((file) => /^\s*Control/im.test(readFileSync(file, 'utf8')))) return { text: defaults, log };
  const nested = filesOf(/Including file (.+) depth \d/g);
  const includes = files.filter((file) => !nested.includes(file)).map((file) => `Include "${file}"\n`);
  writeFileSync(scratchFile, `${includes.join('')}${defaults}\n`);
  return readSettings(address, ['-F', scratchFile]).finally(() => rmSync(scratchFile, { force: true }));
}
