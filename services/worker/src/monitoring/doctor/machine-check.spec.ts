import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { CommandError, type CommandRunner } from '@skep/ports';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { findMachineProblems } from './machine-check.ts';
import { OLDEST_VERSIONS } from './machine-findings.ts';

const { signal } = new AbortController();
const programs = mkdtempSync(`${tmpdir()}/skep-programs-`);

beforeAll(() => {
  for (const name of ['nft', 'ip', 'bridge', 'iptables', 'iptables-restore', 'nsenter', 'unshare']) {
    writeFileSync(`${programs}/${name}`, '', { mode: 0o755 });
  }
  vi.stubEnv('PATH', programs);
});

afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(programs, { recursive: true });
});

/** `refuse` gets each command with its input, and returns its error output. */
function problemsWhere(refuse: (text: string) => string | false, filterTable = '') {
  const run: CommandRunner['run'] = async (argv, { input = '' }) => {
    const stderr = refuse(`${argv.join(' ')}\n${input}`);
    return { code: stderr === false ? 0 : 1, stdout: argv.includes('-S') ? filterTable : '', stderr: stderr || '' };
  };
  return findMachineProblems(signal, { run });
}

describe('the check before init and join', () => {
  it('passes with an nft that, like 1.0.2, has no wildcards in sets', async () => {
    expect(await problemsWhere((text) => /\{[^{}\n]*\*"/.test(text) && 'Error: Byteorder mismatch')).toEqual([]);
  });

  it.each(['table ip skep_mesh', 'table ip skep_guard', 'table ip skep {'])(
    'quotes nft refusing "%s"',
    async (table) => {
      const problems = await problemsWhere((text) => text.includes(table) && 'Error: no such thing\n  a rule\n  ^^^\n');
      expect(problems).toEqual([expect.stringContaining('(Error: no such thing a rule). No task can start.')]);
    },
  );

  it('loads nothing outside a namespace of its own', async () => {
    const onHost: string[] = [];
    await problemsWhere((text) => {
      if (!text.startsWith('unshare --net ')) onHost.push(text.trim());
      return false;
    });
    expect(onHost.sort()).toEqual(['ip -V', 'iptables --version', 'nft --version']);
  });

  it('needs the extensions of iptables only where its filter table drops packets', async () => {
    const refuse = (text: string) => text.includes('-m comment') && 'Extension comment revision 0 not supported';
    expect(await problemsWhere(refuse, '-P FORWARD ACCEPT\n')).toEqual([]);
    expect(await problemsWhere(refuse, '-P FORWARD DROP\n')).toEqual([expect.stringContaining('kernel-modules-extra')]);
  });

  it('holds nothing against a machine on which the trials are late or cannot be made', async () => {
    expect(await problemsWhere((text) => text.startsWith('unshare') && 'unshare: unshare failed')).toEqual([]);
    const late = (): never => {
      throw new CommandError('timed-out', 'late');
    };
    expect(await problemsWhere(late)).toEqual([]);
  });
});

it('has the same oldest versions as the package and the install guide', () => {
  const read = (file: string) => readFileSync(new URL(`../../../../../${file}`, import.meta.url), 'utf8');
  const { nft, iptables, iproute2, wg } = OLDEST_VERSIONS;
  for (const [name, version] of Object.entries({ nftables: nft, iptables, iproute2, 'wireguard-tools': wg })) {
    expect(read('deploy/debian/control')).toContain(`${name} (>= ${version})`);
  }
  for (const version of Object.values(OLDEST_VERSIONS))
    expect(read('docs/guides/install.md')).toContain(`| ${version} |`);
});
