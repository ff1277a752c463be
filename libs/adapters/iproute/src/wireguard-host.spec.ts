import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { CommandRunner } from '@skep/ports';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WireguardHost } from './wireguard-host.ts';

const { signal } = new AbortController();

function aHost() {
  const run = vi.fn<CommandRunner['run']>().mockResolvedValue({ code: 0, stdout: '', stderr: '' });
  return { run, host: new WireguardHost({ run }) };
}

it('gives wg a private key on its input, so that it opens no file', async () => {
  const directory = await mkdtemp(`${tmpdir()}/skep-wg-`);
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(`${directory}/0.key`, 'secret\n');
  const { run, host } = aHost();
  await host.set('skw0', ['private-key', `${directory}/0.key`, 'listen-port', '7790'], signal);
  expect(run.mock.calls).toMatchObject([
    [['wg', 'set', 'skw0', 'private-key', '/dev/stdin', 'listen-port', '7790'], { input: 'secret\n' }],
  ]);
});

it('probes kernel support without creating a device on the host', async () => {
  const { run, host } = aHost();
  expect(await host.support(signal)).toEqual({ kind: 'kernel' });
  expect(run.mock.calls.map(([argv]) => argv.slice(0, 2).join(' '))).toEqual(['wg --version', 'unshare --net']);
});
