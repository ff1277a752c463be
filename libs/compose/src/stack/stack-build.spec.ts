import { expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

const read = (texts, others = {}) =>
  readStackFile(
    [texts].flat().map((text, index) => ({ name: `/p/${index}.yml`, bytes: Buffer.from(text) })),
    { stack: 'shop', environment: { SET: 'invented' }, readBytes: (name) => Buffer.from(others[name] ?? '') },
  );
const web = (build, more = '') => `services: { web: { build: { ${build} }, ${more} } }\n`;

it('stores only the secrets that a service uses too, and needs no value of the others', () => {
  const { builds, files, config } = read(
    web('secrets: [a, { source: b, target: npm }, c]', 'secrets: [a]') +
      'secrets: { a: { file: a }, b: { environment: SET }, c: { environment: UNSET } }',
  );
  expect(builds[0].secrets).toMatchObject([
    { id: 'a', source: { path: '/p/a' } },
    { id: 'npm', source: { text: 'invented' } },
    { id: 'c', source: { unsetVariable: 'UNSET' } },
  ]);
  expect(files.map(({ annotations }) => annotations.name)).toEqual(['shop_a']);
  expect(JSON.stringify(config)).not.toContain('invented');
});

it.each([
  ['secrets: [absent]', 'is not defined'],
  ['secrets: [outside]', 'cannot read an external secret'],
  ['additional_contexts: [a=service:absent]', 'No service "absent" has a build'],
  ['additional_contexts: [a=oci-layout://a]', 'Expected a folder'],
])('warns of %s', (build, warning) => {
  expect(read(`${web(build)}secrets: { outside: { external: true } }`).warnings).toEqual([
    expect.stringContaining(warning),
  ]);
});

it('rebases and merges paths, and prints a file that reads the same', () => {
  const base = web('ssh: [default, git=key], additional_contexts: { a: a, b: b, c: "docker-image://c" }');
  const { builds, config } = read(
    [
      'services: { web: { extends: { file: sub/base.yml, service: web } } }',
      web('additional_contexts: [b=https://b.test/b.git]'),
    ],
    { '/p/sub/base.yml': base },
  );
  expect(builds[0].ssh).toEqual([{ id: 'default' }, { id: 'git', path: '/p/sub/key' }]);
  expect(builds[0].additionalContexts).toEqual([
    { name: 'a', kind: 'folder', source: '/p/sub/a' },
    { name: 'b', kind: 'url', source: 'https://b.test/b.git' },
    { name: 'c', kind: 'image', source: 'c' },
  ]);
  expect(read(JSON.stringify(config)).builds).toEqual(builds);
});

it('orders builds by their contexts, and refuses a cycle', () => {
  const on = (name) => `{ build: { additional_contexts: [x=service:${name}] } }`;
  const { builds } = read('include: [sub/c.yml]', { '/p/sub/c.yml': `services: { a: ${on('b')}, b: { build: . } }` });
  expect(builds.map(({ service }) => service)).toEqual(['shop_b', 'shop_a']);
  expect(read(`services: { a: ${on('b')}, b: ${on('a')} }`).lines).toEqual([expect.stringContaining('a -> b -> a')]);
});

it("builds for the service's platform", () => {
  const { builds } = read(web('platforms: [linux/amd64, linux/arm64]', 'platform: linux/arm64'));
  expect(builds[0].platforms).toEqual(['linux/arm64']);
});
