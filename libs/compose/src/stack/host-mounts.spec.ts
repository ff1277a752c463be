import { describe, expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

function pathsOf(text) {
  const readBytes = (name) => {
    if (name.endsWith('.env')) throw Object.assign(new Error('missing'), { code: 'ENOENT' });
    return Buffer.from('services: { web: { image: a, volumes: ["./b.conf:/b:ro", "/host:/h:ro"] } }');
  };
  const files = [{ name: '/srv/compose.yml', bytes: Buffer.from(text) }];
  return readStackFile(files, { stack: 'shop', environment: {}, readBytes }).hostMounts.map(({ path }) => path);
}

describe('a bind mount with a relative source', () => {
  it('has the same path for everybody', () => {
    const mounts = '"./a.conf:/a:ro", "/srv/host/:/h", "~/x:/x", "./b/../../data/:/d", ".:/p"';
    const paths = pathsOf(`services: { web: { image: a, volumes: [${mounts}] } }`);
    expect(paths).toEqual(['./a.conf', '/srv/host', '~/x', '../data', '.']);
  });

  it.each(['include: [sub/c.yml]', 'services: { web: { extends: { file: sub/c.yml, service: web } } }'])(
    'is found in %s',
    (text) => {
      expect(pathsOf(text)).toEqual(['./sub/b.conf', '/host']);
    },
  );
});
