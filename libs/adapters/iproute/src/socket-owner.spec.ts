// @module-tag linux
import { readlinkSync, readdirSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { findSocketOwner } from './socket-owner.ts';

function ownSockets(): Set<number> {
  const links = readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return [readlinkSync(`/proc/self/fd/${fd}`)];
    } catch {
      return [];
    }
  });
  return new Set(links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []).map(Number));
}

describe('the owner of a socket', () => {
  it('is the process that has it open', async () => {
    const before = ownSockets();
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const [inode = 0] = [...ownSockets()].filter((one) => !before.has(one));
    expect((await findSocketOwner(inode))?.pid).toBe(process.pid);
    server.close();
    await once(server, 'close');
    expect(await findSocketOwner(inode)).toBeUndefined();
  });
});
