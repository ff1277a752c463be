import type { CommandResult, CommandRunner } from '@skep/ports';
import { describe, expect, it, vi } from 'vitest';
import { IprouteHost } from './iproute-host.ts';

const { signal } = new AbortController();
/** Has no conntrack list in /proc, so the `conntrack` command always runs. */
const NOBODY = { kind: 'process', pid: 0 } as const;
const ENTRY = 'udp      17 29 src=10.0.9.20 dst=10.0.9.2 sport=4 dport=53 src=10.0.9.11 dst=10.0.9.20\n';

/** A host on which `conntrack -D` fails `failures` times, while `conntrack -L` lists `left`. */
function aHost(failures: number, left: string) {
  const deletions: string[] = [];
  const commands: CommandRunner = {
    run: async (argv): Promise<CommandResult> => {
      if (argv.includes('-L')) return { code: 0, stdout: left, stderr: '' };
      deletions.push(argv.join(' '));
      return { code: deletions.length > failures ? 0 : 1, stdout: '', stderr: 'in any words' };
    },
  };
  const host = new IprouteHost(commands);
  vi.spyOn(host, 'networkNamespace').mockResolvedValue('net:[1]');
  return { host, deletions };
}

describe('forgetConnections', () => {
  const matches = [{ family: 'ipv4', replySource: '10.0.9.11' }] as const;

  it('tries again when conntrack gave up with connections left', async () => {
    const { host, deletions } = aHost(2, ENTRY);
    await host.forgetConnections(NOBODY, matches, signal);
    expect(deletions).toEqual(Array(3).fill('nsenter -t 0 -n conntrack -D --reply-src 10.0.9.11'));
  });

  it('is done when conntrack fails because nothing matched', async () => {
    const { host, deletions } = aHost(5, '');
    await host.forgetConnections(NOBODY, matches, signal);
    expect(deletions).toHaveLength(1);
  });

  it('reports a failure that lasts', async () => {
    await expect(aHost(5, ENTRY).host.forgetConnections(NOBODY, matches, signal)).rejects.toThrow('in any words');
  });

  it('is done when the process has ended', async () => {
    const { host, deletions } = aHost(5, ENTRY);
    vi.spyOn(host, 'networkNamespace').mockResolvedValue(undefined);
    await host.forgetConnections(NOBODY, matches, signal);
    expect(deletions).toHaveLength(1);
  });
});
