import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { listContext, packContext } from './build-context.ts';
import { serveFiles } from './build-files.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

it.each([
  ['win32', 0o755, 0o755],
  ['linux', 0o666, 0o644],
])('gives both builders the modes of %s', async (platform, forBuildKit, inArchive) => {
  const context = mkdtempSync(`${tmpdir()}/skep-modes-`);
  onTestFinished(() => rmSync(context, { recursive: true }));
  writeFileSync(`${context}/Dockerfile`, 'FROM a');
  chmodSync(`${context}/Dockerfile`, 0o666);
  const listing = await listContext({ context });
  const spy = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  onTestFinished(() => spy.mockRestore());

  const sent = [];
  const send = async (message) => void sent.push(decodeMessage('Packet', message));
  const finish = Buffer.from(encodeMessage('Packet', { type: 3 }));
  await serveFiles({ headers: {}, messages: [finish], send }, { listing, findFolder: async () => listing });
  expect(sent[0].stat).toMatchObject({ path: 'Dockerfile', mode: forBuildKit });

  const header = await buffer(packContext({}, listing).archive);
  expect(Number.parseInt(header.toString('latin1', 100, 108), 8)).toBe(inArchive);
});
