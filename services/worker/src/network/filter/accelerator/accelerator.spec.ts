import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { BpfHost, IprouteHost } from '@skep/adapter-iproute';
import { CommandError, type CommandRunner, type Logger } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LocalContainers } from '../../model/local-containers.ts';
import { Accelerator } from './accelerator.ts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skep-accelerator-`);
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

it.each([
  {
    name: 'there is no compiler',
    answer: { code: 127, stdout: '', stderr: 'sh: 1: clang: not found' },
    want: 'The program clang (Debian package clang) is not installed here.',
  },
  {
    name: 'there is no bpftool',
    answer: { code: 0, stdout: '', stderr: '' },
    want: 'The program bpftool (Debian package bpftool) is not installed here.',
  },
])('falls back to nftables when $name, and logs that once', async ({ answer, want }) => {
  const commands: CommandRunner = {
    run: async ([program]) => {
      if (program === 'bpftool') throw new CommandError('not-found', 'no such program');
      return answer;
    },
  };
  const said: unknown[] = [];
  const say = (event: string, fields?: object): void => void said.push({ event, ...fields });
  const logger: Logger = { debug: say, info: say, warn: say, error: say, child: () => logger };
  const bpf = new BpfHost(commands);
  // It would delete below the machine's /sys/fs/bpf, which only root may enter.
  vi.spyOn(bpf, 'unload').mockResolvedValue();
  const accelerator = new Accelerator(
    {
      host: new IprouteHost(commands),
      bpf,
      containers: new LocalContainers(new VirtualClock()),
      logger,
      onDrift: (what) => void said.push(what),
    },
    { nodeId: 'n1', directory, accelerator: '/nowhere' },
  );
  const state = { version: 1, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [], ports: [] };
  for (const checksDrift of [true, false, true]) {
    await accelerator.reconcile({ state, before: undefined, checksDrift }, new AbortController().signal);
  }
  expect(said).toEqual([{ event: 'network.accelerator-unavailable', problem: want, instead: 'nftables' }]);
  expect(accelerator.problem).toBe(want);
});
