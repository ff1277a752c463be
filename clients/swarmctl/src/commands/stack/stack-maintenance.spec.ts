import { writeFileSync } from 'node:fs';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager;
const turn = (...args) => runCommandLine(['--host', manager.address, 'stack', 'maintenance', ...args, 'shop']);
const lacking = (expected) => ({ enabled: true, unconfirmed: [{ hostname: 'w1', reason: 'Silent.', expected }] });

/** The last answer is repeated. */
function answerWith(...answers) {
  manager.serveStacks({
    setMaintenance: async () => ({ versionIndex: 7, warnings: [] }),
    getMaintenance: async ({ versionIndex }) => {
      expect(versionIndex).toBe(7);
      const answer = answers.length > 1 ? answers.shift() : answers[0];
      if (answer instanceof Error) throw answer;
      return answer;
    },
  });
}

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

describe('stack maintenance', () => {
  it('waits for the proxies through an election', async () => {
    answerWith(lacking(true), new RpcError('unavailable', 'No leader.'), { enabled: true, unconfirmed: [] });
    expect(await turn('on')).toMatchObject({ code: 0, out: 'Maintenance of shop is on.\n' });
  });

  it.each([
    ['a slow proxy', lacking(true), '1ms', 'w1: Silent.'],
    ['a node that is down', lacking(false), '1h', 'w1: Silent.'],
    ['an opposite change', { enabled: false, unconfirmed: [] }, '1h', 'off meanwhile'],
  ])('claims no success after %s', async (_, answer, timeout, text) => {
    answerWith(answer);
    expect(await turn('on', '--timeout', timeout)).toMatchObject({
      code: 3,
      out: '',
      err: expect.stringContaining(text),
    });
  });

  it.each([
    ['is empty', ''],
    ['is empty', '\ufeff\r\n'],
    ['is not UTF-8', Buffer.from('<p>', 'utf16le')],
    ['exceeds 24 KiB', 'x'.repeat(24 * 1024 + 1)],
    ['is not UTF-8', Buffer.from([0xe9])],
  ])('refuses a page that %s', async (reason, content) => {
    const file = `${manager.directory}/page.html`;
    writeFileSync(file, content);
    expect(await turn('on', '--page', file)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
  });

  it('refuses wrong flags', async () => {
    expect(await turn('on', '--allow', 'office')).toMatchObject({ code: 2 });
    expect(await turn('off', '--allow', '::1')).toMatchObject({ code: 2 });
  });
});
