import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { digestInputs } from './build-inputs.ts';

function checkout() {
  const root = mkdtempSync(`${tmpdir()}/skep-inputs-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (name, text) => writeFileSync(`${root}/${name}`, text);
  for (const folder of ['app', 'lib']) mkdirSync(`${root}/${folder}`);
  write('app/Dockerfile', 'ARG BASE=base\nFROM $BASE\nADD main.js /\nCOPY --from=lib . /');
  write('app/.dockerignore', '*.log');
  write('app/main.js', 'one');
  write('lib/util.js', 'one');
  const additionalContexts = [{ name: 'lib', kind: 'folder', source: `${root}/lib` }];
  const build = { context: `${root}/app`, args: {}, additionalContexts };
  const images = { base: 'sha256:1' };
  const options = { imageIdOf: (name) => Promise.resolve(images[name]) };
  return { root, write, build, images, options, digest: () => digestInputs(build, options) };
}

it('is the same for another checkout, whatever its ignored files', async () => {
  const [one, other] = [checkout(), checkout()];
  other.write('app/debug.log', 'noise');
  expect(await one.digest()).toMatch(/^[0-9a-f]{64}$/);
  expect(await other.digest()).toBe(await one.digest());
});

it('lets the event loop run while it reads', async () => {
  const { build } = checkout();
  let hasRun = false;
  // The images are looked up last before the files are read.
  const imageIdOf = async () => void setImmediate(() => (hasRun = true));
  await digestInputs({ ...build, additionalContexts: [] }, { imageIdOf });
  expect(hasRun).toBe(true);
});

it('reads a large file to its end', async () => {
  const { write, digest } = checkout();
  const digestWith = (end) => {
    write('app/large', 'x'.repeat(2 ** 21) + end);
    return digest();
  };
  expect(await digestWith('a')).not.toBe(await digestWith('b'));
});

it.each([
  ["a file's content", ({ write }) => write('app/main.js', 'two')],
  ["a file's name", ({ root }) => renameSync(`${root}/app/main.js`, `${root}/app/next.js`)],
  ["a file's mode", ({ root }) => chmodSync(`${root}/app/main.js`, 0o700)],
  ['a link', ({ root }) => symlinkSync('nowhere', `${root}/app/link`)],
  ['an additional folder', ({ write }) => write('lib/util.js', 'two')],
  ['an inline Dockerfile', ({ build }) => (build.dockerfileInline = 'FROM base')],
  ['an argument', ({ build }) => (build.args = { MODE: 'debug' })],
  ['the target', ({ build }) => (build.target = 'test')],
  ['the base image', ({ images }) => (images.base = 'sha256:2')],
])('changes with %s', async (_, change) => {
  const project = checkout();
  const before = await project.digest();
  change(project);
  expect([before, undefined]).not.toContain(await project.digest());
});

it.each([
  ['no_cache', ({ build }) => (build.noCache = true)],
  ['pull', ({ build }) => (build.pull = true)],
  ['a remote context', ({ build }) => (build.context = 'https://example.com/app.git')],
  ['a download', ({ write }) => write('app/Dockerfile', 'FROM base\nadd --link \\\n  https://example.com/a /')],
  ['a missing folder', ({ root }) => rmSync(`${root}/lib`, { recursive: true })],
  ['a file that changed during the build', ({ options }) => (options.unchangedSinceMs = Date.now() - 60_000)],
])('is unknown with %s', async (_, change) => {
  const project = checkout();
  change(project);
  expect(await project.digest()).toBeUndefined();
});
