import { changedFields, normaliseServiceSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { readStackFile } from '../stack/stack-file.ts';
import { changedKeys, createdKeys, summariseChanges } from './index.ts';

function specOf(keys = '', volume = '', top = '') {
  const text = `${top}
services:
  web: { <<: { image: "app:1", volumes: ["data:/data"] }, ${keys} }
  db: { image: "db:1" }
volumes: { data: { ${volume} }, more: {} }
networks: { front: {} }
secrets: { key: { external: true } }`;
  const file = { name: 'compose.yaml', bytes: Buffer.from(text) };
  const read = readStackFile([file], { stack: 'shop', environment: {}, readBytes: () => Buffer.from('') });
  expect(read).toMatchObject({ kind: 'services' });
  return normaliseServiceSpec(read.services.find(({ spec }) => spec.annotations.name === 'shop_web').spec);
}

const lines = (keys) => keys.map(({ path, before, after }) => `${path}: ${before} > ${after}`.trimEnd());
const withContainer = (spec, parts) => ({
  ...spec,
  task: { ...spec.task, container: { ...spec.task.container, ...parts } },
});
const pinned = (digit) => withContainer(specOf(), { imageId: `sha256:${digit.repeat(64)}` });

describe('the changed keys of a service', () => {
  it('show a change at the end of a long value, as do its fields', () => {
    const [before, after] = ['old', 'new'].map((end) =>
      withContainer(specOf(), { env: [`A=${'x'.repeat(2_000)}${end}`] }),
    );
    const texts = { before: `…${'x'.repeat(40)}old`, after: `…${'x'.repeat(40)}new` };
    expect(changedKeys(before, after)).toEqual([{ path: 'environment.A', ...texts }]);
    expect(changedFields(before, after)).toEqual([{ path: 'task.container.env[0]', ...texts }]);
  });

  it.each([
    ['a b c d', 'a B c D', 'line 2: b\nline 4: d', 'line 2: B\nline 4: D'],
    ['a b c', 'a b x c', '', 'line 3: x'],
    ['a a a', 'a a', 'line 3: a', ''],
    ['a b c d', 'a c b', 'line 2: b\nline 3: c\nline 4: d', 'line 2: c\nline 3: b'],
  ])('have only the changed lines of "%s" and "%s"', (from, to, before, after) => {
    const withLines = (words) => withContainer(specOf(), { env: [`A=${words.replaceAll(' ', '\n')}`] });
    expect(changedKeys(withLines(from), withLines(to))).toEqual([{ path: 'environment.A', before, after }]);
  });

  it('outline a new service, without its variables', () => {
    const keys = 'ports: ["80:80"], environment: { A: "1" }, x-routes: [{ host: shop.test, port: 80 }]';
    expect(lines(createdKeys(specOf(keys))).sort()).toEqual([
      'image:  > app:1',
      'ports:  > 80:80',
      expect.stringMatching(/^volumes: {2}> data:\/data/),
      expect.stringMatching(/^x-routes: {2}> shop\.test/),
    ]);
  });

  it.each([
    ['', '', []],
    ['', 'image: "app:2"', ['image: app:1 > app:2']],
    [
      'environment: { A: "1", B: "2", C: "3" }',
      'environment: { B: "2", C: "x=y", D: "" }',
      ['environment.C: 3 > x=y', 'environment.D:  > ""', 'environment.A: 1 >'],
    ],
    ['', 'labels: { a.bC: "0" }', ['labels.a.bC:  > 0']],
    ['', 'command: [sh, -c, "echo a"]', ["command:  > sh -c 'echo a'"]],
    [
      '',
      'healthcheck: { test: curl -f "$$URL", start_period: 90s }',
      ['healthcheck.test:  > curl -f "$URL"', 'healthcheck.start_period:  > 1m30s'],
    ],
    [
      'x-routes: [{ host: a.test, compress: true, set_header: { A: "1", B: "2" } }]',
      'x-routes: [{ host: a.test, compress: true, set_header: { A: "1", B: "3, 4" } }]',
      ['x-routes: a.test set-header B: 2 > a.test set-header B: 3, 4'],
    ],
    ['', 'deploy: { replicas: 0 }', ['deploy.replicas: 1 > 0']],
    ['', 'mem_limit: 64m', ['deploy.resources.limits.memory:  > 64MiB']],
    ['', 'deploy: { update_config: { delay: 5s } }', ['deploy.update_config.delay: 0s > 5s']],
    ['ports: ["80:80", "53:53/udp"]', 'ports: ["53:53/udp", "81:80"]', ['ports: 80:80 > 81:80']],
    ['', 'x-routes: ["a.example.com/api:8000,tls=off"]', ['x-routes:  > a.example.com/api:8000,tls=off']],
    ['', 'secrets: [key]', ['secrets:  > key']],
    ['', 'volumes: ["data:/data:ro"]', ['volumes: data:/data > data:/data:ro']],
    ['', 'depends_on: { db: { condition: service_healthy } }', ['depends_on:  > db (healthy)']],
    ['dns: [192.0.2.1, 192.0.2.2]', 'dns: [192.0.2.2, 192.0.2.1]', ['dns:  >']],
  ])('from {%s} to {%s}', (before, after, expected) => {
    expect(lines(changedKeys(specOf(before), specOf(after)))).toEqual(expected);
  });

  it("name the stack's backup policy once, and an exclusion", () => {
    const [keys, top] = [
      'volumes: ["data:/data", "more:/more"]',
      'x-backup: { schedule: "@daily", keep: { last: 2 } }',
    ];
    const changed = changedKeys(specOf(keys), specOf(keys, 'x-backup: false', top));
    expect(lines(changed)).toEqual([
      'x-backup.schedule:  > @daily',
      'x-backup.keep:  > last 2',
      'volumes.data.x-backup:  > false',
    ]);
    expect(summariseChanges('shop', [{ name: 'shop_web', deed: 'update', fields: changed }])).toBe('web: x-backup');
  });

  it('start a backup policy with its schedule, and keep a long command whole', () => {
    const dump = `pg_dump ${'-v '.repeat(100)}shop`;
    const after = specOf('', `x-backup: { schedule: "0 3 * * *", dump: ${dump}, restore: psql, keep: { daily: 7 } }`);
    expect(lines(changedKeys(specOf(), after))).toEqual([
      'volumes.data.x-backup.schedule:  > 0 3 * * *',
      'volumes.data.x-backup.method:  > dump',
      `volumes.data.x-backup.dump:  > ${dump}`,
      'volumes.data.x-backup.restore:  > psql',
      'volumes.data.x-backup.keep:  > daily 7',
    ]);
  });

  it('show the ID of an image only if its name stays', () => {
    expect(lines(changedKeys(pinned('a'), pinned('b')))).toEqual([
      'image: app:1 (aaaaaaaaaaaa) > app:1 (bbbbbbbbbbbb)',
    ]);
    const renamed = withContainer(pinned('b'), { image: 'app:2' });
    expect(lines(changedKeys(pinned('a'), renamed))).toEqual(['image: app:1 > app:2']);
  });
});

describe('the summary of a revision', () => {
  const updated = (name, after, before = specOf()) => ({
    name: `shop_${name}`,
    deed: 'update',
    fields: [],
    fileKeys: { items: changedKeys(before, after) },
  });

  it('names services and keys, and no value but that of an image', () => {
    const services = [
      updated('api', specOf('image: "app:2", environment: [PASSWORD=hunter2]')),
      { name: 'shop_cache', deed: 'create', fields: [] },
      updated('db', specOf('environment: [A=1, B=2]', 'x-backup: { schedule: "0 3 * * *" }')),
      updated('job', pinned('b'), pinned('a')),
      { name: 'shop_old', deed: 'remove', fields: [] },
      updated('web', specOf('image: "app:2", environment: [PASSWORD=hunter3]')),
      { name: 'shop_worker', deed: 'update', fields: [] },
    ];
    expect(summariseChanges('shop', services)).toBe(
      'added cache; removed old; api, web: image 2, environment.PASSWORD; db: environment, x-backup; ' +
        'job: new image; worker: hidden values',
    );
  });
});
