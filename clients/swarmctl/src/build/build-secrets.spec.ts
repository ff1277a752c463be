import { expect, it } from 'vitest';
import { maskerOf } from './build-masking.ts';
import { TracePrinter } from './build-output.ts';
import { readBuildSecrets } from './build-secrets.ts';
import { encodeMessage } from './buildkit-messages.ts';

it.each([
  ['abc\n', 'got abc.', 'got ****.'],
  ['', 'plain', 'plain'],
  ['invented', btoa('invented'), '****'],
  ['auth=true\n//host/:_token=invented\n', 'true: invented', 'true: ****'],
  ['{\n "key": "invented",\n}', '{ invented }', '{ **** }'],
])('masks %j in %j', (secret, text, masked) => {
  expect(maskerOf([Buffer.from(secret)])(text)).toBe(masked);
});

it('joins a line that arrives in pieces between those of another step', () => {
  const lines = [];
  const printer = new TracePrinter((line) => lines.push(line));
  const output = (step, text) => printer.add(encodeMessage('Trace', { outputs: [{ step, data: Buffer.from(text) }] }));
  output('a', 'inve');
  output('b', 'other\n');
  output('a', 'nted');
  printer.flush();
  expect(lines).toEqual(['other', 'invented']);
});

it.each([
  [{ unsetVariable: 'TOKEN' }, 'needs the variable TOKEN'],
  [{ text: 'x'.repeat(600_000) }, 'too large'],
])('refuses an unusable secret (%#)', async (source, problem) => {
  await expect(readBuildSecrets({ secrets: [{ id: 'a', source }] })).rejects.toThrow(problem);
});
