import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { listFolder } from './build-context.ts';
import { withoutSecrets } from './build-redaction.ts';

/** The secrets are the variable TOKEN, and the file "token", which the stack names through a link. */
async function redact(files, onWarning = () => {}) {
  const root = mkdtempSync(`${tmpdir()}/skep-redaction-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(`${root}/conf`);
  if (files['conf/linked']) symlinkSync('conf/linked', `${root}/.env`);
  for (const [name, text] of Object.entries(files)) writeFileSync(`${root}/${name}`, text);
  symlinkSync('token', `${root}/link`);
  const sources = [{ text: 'invented-value', variable: 'TOKEN' }, { path: `${root}/${files.token ? 'link' : 'none'}` }];
  const builds = sources.map((source) => ({ secrets: [{ source }], ssh: [] }));
  const warnings = [];
  const folder = await withoutSecrets(await listFolder(root), {
    builds,
    envFiles: [`${root}/conf/given`],
    warn: (one) => onWarning(warnings.push(one)),
  });
  return { ...folder, warnings };
}

it('leaves secrets out of the context, and warns', async () => {
  const { entries, replaced, warnings } = await redact({ token: 'x', '.env': 'TOKEN=y' });
  expect([entries.includes('token'), replaced.get('.env')]).toEqual([false, '']);
  expect(warnings).toEqual(Array(2).fill(expect.stringContaining('is left out')));
});

it('lets the event loop run between files', async () => {
  let hasRun;
  const seen = [];
  await redact({ 'a.env': 'TOKEN=x', 'b.env': 'TOKEN=x' }, () => {
    seen.push(hasRun);
    setImmediate(() => (hasRun = true));
  });
  expect(seen).toEqual([undefined, true]);
});

it.each([
  ['A=1\nTOKEN=x\nMY_TOKEN=2', 'A=1\n\nMY_TOKEN=2'],
  ['\uFEFFexport TOKEN = x # note\r\nA=1\r\n', '\r\nA=1\r\n'],
  ['TOKEN="one\n\\"two"\nA="1"', '\nA="1"'],
  ["TOKEN: 'one\ntwo'\nA='1'", "\nA='1'"],
  ['TOKEN=\nA=1', undefined],
])('keeps the other lines of %j', async (text, rest) => {
  expect((await redact({ 'prod.env': text })).replaced.get('prod.env')).toBe(rest);
});

it.each(['conf/given', 'conf/linked'])('knows %s as an env file', async (name) => {
  expect((await redact({ [name]: 'TOKEN=x', '.dockerignore': '.env' })).replaced.get(name)).toBe('');
});

it('names another file with the value, and not an example', async () => {
  const { warnings } = await redact({ 'conf/.npmrc': '_auth=invented-value', '.env.example': 'TOKEN=yours' });
  expect(warnings).toEqual([expect.stringContaining('.npmrc can be copied')]);
});
