import { describe, expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

const file = (bytes = 5, mode = 0o644) => ({ kind: 'file', bytes, mode });
const folder = (...names) => ({ kind: 'directory', names });
const DISK = {
  'a.conf': file(),
  bin: folder('run', 'etc'),
  'bin/run': file(5, 0o755),
  'bin/etc': folder('a.conf'),
  'bin/etc/a.conf': file(),
  'sub/b.conf': file(),
  key: file(5, 0o600),
  big: file(2 ** 20),
  empty: file(0),
  hollow: folder(),
  socket: { kind: 'special' },
  linked: folder('l'),
  'linked/l': { kind: 'link' },
  many: folder(...Array.from({ length: 150 }, (_, index) => `n${index}`)),
};

function read(text, { sends = true, root = '/srv' } = {}) {
  const inspect = (name) => {
    const entry = name.includes('/many/') ? file() : DISK[name.slice(root.length + 1)];
    if (entry === undefined) throw Object.assign(new Error('missing'), { code: 'ENOENT' });
    return entry;
  };
  const readBytes = (name) => {
    if (name.endsWith('.env')) throw Object.assign(new Error('missing'), { code: 'ENOENT' });
    return Buffer.from('services: { web: { image: a, volumes: ["./b.conf:/b:ro", "/host:/h:ro"] } }');
  };
  const options = { stack: 'shop', environment: {}, readBytes, sendFiles: sends ? inspect : undefined };
  return readStackFile([{ name: `${root}/compose.yml`, bytes: Buffer.from(text) }], options);
}
const web = (mounts, options) => read(`services: { web: { image: a, volumes: [${mounts}] } }`, options);
const containerOf = ({ services }) => services[0].spec.task.container;
const sentOf = (stack) => containerOf(stack).files.configs.map(({ target, mode }) => `${target} ${mode.toString(8)}`);

describe('a bind mount with a relative source', () => {
  it('has the same path for everybody', () => {
    const { hostMounts } = web('"./a.conf:/a:ro", "/srv/host/:/h", "~/x:/x", "./b/../../data/:/d", ".:/p"', {
      sends: false,
    });
    expect(hostMounts.map(({ path }) => path)).toEqual(['./a.conf', '/srv/host', '~/x', '../data', '.']);
  });

  it('is sent as configs, with its paths and executable bits', () => {
    const stack = web('"./a.conf:/a:ro", "/host:/h", { type: bind, source: bin, target: /opt/, read_only: true }');
    expect(sentOf(stack)).toEqual(['/a 444', '/opt/etc/a.conf 444', '/opt/run 555']);
    expect(containerOf(stack).mounts).toMatchObject([{ source: '/host' }]);
    expect(stack.files.map(({ content }) => content.path)).toEqual([
      '/srv/a.conf',
      '/srv/bin/etc/a.conf',
      '/srv/bin/run',
    ]);
    expect(stack.warnings).toEqual([]);
    expect(read(JSON.stringify(stack.config), { sends: false }).services[0].spec).toEqual(stack.services[0].spec);
  });

  it('gives the same service in another checkout', () => {
    expect(containerOf(web('"./a.conf:/a:ro"', { root: '/ci' }))).toEqual(containerOf(web('"./a.conf:/a:ro"')));
  });

  it('leaves out what another mount hides', () => {
    expect(sentOf(web('"./bin:/opt:ro", "./a.conf:/opt/run:ro", "/host:/opt/etc"'))).toEqual(['/opt/run 444']);
  });

  it.each(['include: [sub/c.yml]', 'services: { web: { extends: { file: sub/c.yml, service: web } } }'])(
    'is found in %s',
    (text) => {
      expect(read(text).files).toMatchObject([{ content: { path: '/srv/sub/b.conf' } }]);
    },
  );

  it('warns before a private file becomes a config', () => {
    expect(web('"./key:/k:ro"').warnings).toEqual([expect.stringContaining('Use a secret')]);
  });

  it.each([
    ['./a.conf:/a', 'the mount is writable'],
    ['./gone:/a:ro', 'it does not exist'],
    ['./big:/a:ro', 'it exceeds'],
    ['./empty:/a:ro', 'cannot be empty'],
    ['./hollow:/a:ro', 'the folder is empty'],
    ['./socket:/a:ro', 'not a regular file'],
    ['./linked:/a:ro', 'symbolic link'],
    ['./many:/a:ro', 'can send 100 files'],
  ])('%s is refused', (mount, reason) => {
    const wanted = new RegExp(`^/srv/compose.yml:1:40: volumes\\[0\\]: cannot send /srv/.*${reason}`);
    expect(web(`"${mount}"`).lines).toEqual([expect.stringMatching(wanted)]);
  });
});
