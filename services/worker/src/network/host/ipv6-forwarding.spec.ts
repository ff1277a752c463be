import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Ipv6Forwarding } from './ipv6-forwarding.ts';

let directory: string;
let kernel: Map<string, string>;

const host = {
  sysctl: async (path: string) => kernel.get(path),
  /** As in the kernel, writing all/forwarding sets it on every device. */
  ensureSysctl: async (path: string, value: string) => {
    if (path === 'net/ipv6/conf/all/forwarding') {
      for (const one of kernel.keys()) if (one.endsWith('/forwarding')) kernel.set(one, value);
    }
    kernel.set(path, value);
  },
};

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-ipv6-'));
  kernel = new Map(
    Object.entries({
      'net/ipv6/conf/all/forwarding': '0',
      'net/ipv6/conf/default/forwarding': '0',
      'net/ipv6/conf/eth0/forwarding': '0',
      'net/ipv6/conf/eth0/accept_ra': '1',
      'net/ipv6/conf/eth1/forwarding': '1',
      'net/ipv6/conf/eth1/accept_ra': '0',
    }),
  );
});
afterEach(() => rmSync(directory, { recursive: true }));

const forwarding = (): Ipv6Forwarding => new Ipv6Forwarding(host, directory);

it('restores the original settings on leaving, even after a restart and enabling forwarding twice', async () => {
  const before = new Map(kernel);
  await forwarding().ensure(['eth0', 'eth1']);
  expect([kernel.get('net/ipv6/conf/eth0/forwarding'), kernel.get('net/ipv6/conf/eth0/accept_ra')]).toEqual(['1', '2']);
  await host.ensureSysctl('net/ipv6/conf/all/forwarding', '0');
  await forwarding().ensure(['eth0']);
  await forwarding().restore();
  expect(kernel).toEqual(before);
  expect(readdirSync(directory)).toEqual([]);
});

it('does not restore settings that others have changed since, or that were already enabled', async () => {
  await forwarding().ensure(['eth0', 'eth1']);
  kernel.set('net/ipv6/conf/eth0/accept_ra', '0');
  await forwarding().restore();
  expect(kernel.get('net/ipv6/conf/eth0/accept_ra')).toBe('0');

  await host.ensureSysctl('net/ipv6/conf/all/forwarding', '1');
  await forwarding().ensure(['eth0']);
  await forwarding().restore();
  expect(kernel.get('net/ipv6/conf/all/forwarding')).toBe('1');
});
