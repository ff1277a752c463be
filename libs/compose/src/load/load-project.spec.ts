import { describe, expect, it } from 'vitest';
import { findingLines } from '../file-problems.ts';
import { nodeAt, toPlain } from '../source/tree.ts';
import { type LoadOptions, loadProject } from './load-project.ts';

/** Loads the files whose names start with a digit. The others are only there to be read. */
function load(files: Readonly<Record<string, string>>, options: Partial<LoadOptions> = {}) {
  const readBytes = (path: string) => {
    const text = files[path.replace('/p/', '')];
    if (text !== undefined) return Buffer.from(text);
    const isDirectory = Object.keys(files).some((name) => `/p/${name}`.startsWith(`${path}/`));
    throw Object.assign(new Error(path), { code: isDirectory ? 'EISDIR' : 'ENOENT' });
  };
  const names = Object.keys(files).filter((name) => /^\d/.test(name));
  const sources = names.map((name) => ({ name: `/p/${name}`, bytes: readBytes(`/p/${name}`) }));
  const project = loadProject(sources, { environment: {}, readBytes, ...options });
  if ('problems' in project) return { problems: findingLines(project.problems), notes: [] };
  const services = toPlain(nodeAt(project.root, ['services']) ?? project.root) as Record<string, unknown>;
  return { notes: project.notes, services, plain: toPlain(project.root), warnings: findingLines(project.warnings) };
}

const web = (body: string) => `services:\n  web: {${body}}\n`;

describe('variables', () => {
  const files = { '1.yml': web('image: "bb:${TAG:-latest}"'), '.env': 'TAG=1.8', 'other.env': 'TAG=$TAG0.9' };

  it('come from .env, with a note', () => {
    expect(load(files)).toMatchObject({
      services: { web: { image: 'bb:1.8' } },
      notes: ['using variables from /p/.env'],
    });
  });

  it('come from the environment first', () => {
    expect(load(files, { environment: { TAG: '2' } })).toMatchObject({ services: { web: { image: 'bb:2' } } });
  });

  it('come from named env files instead of .env', () => {
    expect(load(files, { envFiles: ['/p/other.env'] })).toMatchObject({
      services: { web: { image: 'bb:.9' } },
      notes: [],
      warnings: [
        '/p/other.env:1:1: variable TAG0 is not set, so an empty string is used. ' +
          'Set it. If it may be empty, write ${TAG0:-}.',
      ],
    });
    expect(load(files, { envFiles: ['/p/no.env'] }).problems?.[0]).toContain(
      'cannot read /p/no.env: it does not exist',
    );
  });

  it('do not come from a directory called .env', () => {
    expect(load({ '1.yml': files['1.yml'], '.env/python': '' })).toMatchObject({
      services: { web: { image: 'bb:latest' } },
    });
  });

  it('yield strings, and leave keys alone', () => {
    const { services } = load({ '1.yml': web('$K: "${V:-1.10}", name: $COMPOSE_PROJECT_NAME') }, { stack: 'shop' });
    expect(services).toEqual({ web: { $K: '1.10', name: 'shop' } });
  });

  it('are all reported if they are required', () => {
    expect(load({ '1.yml': 'a: &a ${A?}\nb: *a\nc: ${C?}' }).problems).toEqual([
      expect.stringContaining('1.yml:1:7: required variable A'),
      expect.stringContaining('1.yml:3:4: required variable C'),
    ]);
  });
});

describe('merging', () => {
  it.each([
    ['image: a, user: u', 'image: b, user: null', { image: 'b', user: 'u' }],
    ['command: [a, b]', 'command: [c]', { command: ['c'] }],
    ['healthcheck: {test: [a], retries: 1}', 'healthcheck: {test: [b]}', { healthcheck: { test: ['b'], retries: 1 } }],
    ['environment: [A=1, B=1, C=1]', 'environment: {B: x, C: null}', { environment: { A: '1', B: 'x', C: null } }],
    ['environment: [A=1, B=1]', 'environment: {A: !reset null}', { environment: { B: '1' } }],
    ['dns: a', 'dns: [b, a]', { dns: ['a', 'b'] }],
    ['security_opt: [a]', 'security_opt: [a, b]', { security_opt: ['a', 'b'] }],
    ['extra_hosts: {h: "::1"}', 'extra_hosts: ["h:::1", "h=::2"]', { extra_hosts: ['h:::1', 'h=::2'] }],
    [
      'ports: ["1:2", "1:2/udp"]',
      'ports: [{published: 1, target: 2}, "3:2"]',
      { ports: [{ published: 1, target: 2 }, '1:2/udp', '3:2'] },
    ],
    [
      'volumes: ["a:/x", "b:/y"]',
      'volumes: [{source: c, target: /x}]',
      { volumes: [{ source: 'c', target: '/x' }, 'b:/y'] },
    ],
    ['secrets: [a, b]', 'secrets: [{source: c, target: a}]', { secrets: [{ source: 'c', target: 'a' }, 'b'] }],
    ['networks: {a: {aliases: [x]}}', 'networks: [a, b]', { networks: { a: { aliases: ['x'] }, b: null } }],
    [
      'depends_on: [a]',
      'depends_on: {b: {condition: c}}',
      { depends_on: { a: { condition: 'service_started' }, b: { condition: 'c' } } },
    ],
    ['build: dir', 'build: {target: t}', { build: { context: 'dir', target: 't' } }],
    ['logging: {driver: a, options: {x: 1}}', 'logging: {driver: b}', { logging: { driver: 'b' } }],
    ['logging: {options: {x: 1}}', 'logging: {driver: b}', { logging: { driver: 'b', options: { x: 1 } } }],
    ['ports: [1], user: u', 'ports: !reset [], dns: !reset null', { user: 'u' }],
    ['ports: [1]', 'ports: !override [2]', { ports: [2] }],
  ])('lays over {%s} the later {%s}', (first, second, merged) => {
    expect(load({ '1.yml': web(first), '2.yml': web(second) }).services).toEqual({ web: merged });
    expect(load({ '1.yml': `${web(first)}---\n${web(second)}` }).services).toEqual({ web: merged });
  });

  it('keeps the services of every file, whatever their names', () => {
    const { services } = load({
      '1.yml': 'services: {web: {}, x-ray: {a: 1}}',
      '2.yml': 'services: {db: {}, x-ray: {b: 2}}',
    });
    expect(services).toEqual({ web: {}, db: {}, 'x-ray': { a: 1, b: 2 } });
  });

  it('does not change the other users of an anchor', () => {
    const shared = Array.from({ length: 60 }, (_, index) => `  s${index}: {<<: *base}\n`).join('');
    const { services = {} } = load({
      '1.yml': `x-env: &env {A: a}\nx-base: &base {environment: *env}\nservices:\n${shared}`,
      '2.yml': 'services: {s0: {environment: [A=b]}}',
    });
    expect(Object.values(services)).toEqual([
      { environment: { A: 'b' } },
      ...Array<unknown>(59).fill({ environment: { A: 'a' } }),
    ]);
  });

  it('warns about an entry that a later one in the same list replaces', () => {
    expect(load({ '1.yml': web('volumes: ["a:/x", "b:/x"], ports: [1, 1]') })).toMatchObject({
      services: { web: { volumes: ['b:/x'], ports: [1] } },
      warnings: [expect.stringContaining('1.yml:2:19: volumes: this entry is ignored')],
    });
  });
});

describe('extends', () => {
  it('follows a chain, and resolves paths where they were written', () => {
    const { services } = load({
      '1.yml': `${web('extends: {file: a/base.yml, service: web}, dns: !reset []')}  copy: {extends: web, user: u}`,
      'a/base.yml': web('extends: {file: b/base.yml, service: web}, env_file: e, dns: [d], build: .'),
      'a/b/base.yml': web('volumes: ["./d:/d:ro", "v:/v", "~/h:/h", {type: bind, source: ../e, target: /e}]'),
    });
    const volumes = ['/p/a/b/d:/d:ro', 'v:/v', '~/h:/h', { type: 'bind', source: '/p/a/e', target: '/e' }];
    const base = { volumes, env_file: '/p/a/e', build: '/p/a' };
    expect(services).toEqual({ web: base, copy: { ...base, user: 'u' } });
  });
});

describe('include', () => {
  it('reads a project with its own directory and .env', () => {
    const { plain } = load({
      '1.yml': `include: [db/c.yml]\n${web('image: "${TAG:-none}"')}`,
      'db/c.yml': 'name: db\nservices: {db: {image: $TAG, build: {}}}\nsecrets: {s: {file: s.txt}}',
      'db/.env': 'TAG=inner',
    });
    expect(plain).toEqual({
      services: { db: { image: 'inner', build: { context: '/p/db' } }, web: { image: 'none' } },
      secrets: { s: { file: '/p/db/s.txt' } },
    });
  });

  it('takes several paths, a project directory and env files', () => {
    const { services } = load({
      '1.yml': 'include: [{path: [a.yml, b.yml], project_directory: d, env_file: e}]',
      'a.yml': web('image: $TAG'),
      'b.yml': web('env_file: [f]'),
      e: 'TAG=1',
    });
    expect(services).toEqual({ web: { image: '1', env_file: ['/p/d/f'] } });
  });

  it('warns if two projects define one service', () => {
    expect(load({ '1.yml': 'include: [a.yml, b.yml]', 'a.yml': web('a: 1'), 'b.yml': web('b: 1') })).toMatchObject({
      services: { web: { a: 1, b: 1 } },
      warnings: ['/p/b.yml:2:3: service web is also defined at /p/a.yml:2. The two are merged.'],
    });
  });
});

describe('profiles', () => {
  const files = { '1.yml': `${web('depends_on: {wipe: {required: false}}')}  wipe: {profiles: [by-hand]}` };

  it('leave out a service, and optional dependencies on it', () => {
    const { services, notes } = load(files);
    expect(services).toEqual({ web: { depends_on: {} } });
    expect(notes).toEqual([expect.stringContaining('--profile by-hand')]);
  });

  it.each([
    [{ profiles: ['by-hand'] }, ['web', 'wipe']],
    [{ profiles: ['*'] }, ['web', 'wipe']],
    [{ environment: { COMPOSE_PROFILES: 'a, by-hand' } }, ['web', 'wipe']],
    [{ profiles: ['a'], environment: { COMPOSE_PROFILES: 'by-hand' } }, ['web']],
  ])('with %j enable %j', (options, names) => {
    expect(Object.keys(load(files, options).services ?? {})).toEqual(names);
  });
});

describe('a project that cannot be loaded', () => {
  const doubling = Object.fromEntries(
    Array.from({ length: 30 }, (_, index) => [
      `f${index}`,
      index < 29 ? `include: [f${index + 1}, f${index + 1}]` : '',
    ]),
  );
  const chain = Array.from({ length: 200 }, (_, index) => `  s${index}: {extends: s${index + 1}}\n`).join('');

  it.each([
    [{ '1.yml': '- a' }, '1.yml:1:1: the document is not a mapping'],
    [
      { '1.yml': web('ports: [1]'), '2.yml': web('ports: {a: 1}') },
      '2.yml:2:16: this value cannot be merged with the list at /p/1.yml:2',
    ],
    [{ '1.yml': web('extends: web') }, '1.yml:2:18: service web extends itself'],
    [{ '1.yml': web('extends: {file: 1.yml, service: web}') }, 'service web extends itself'],
    [{ '1.yml': web('extends: db') }, 'service "db" is not defined in this file'],
    [{ '1.yml': web('extends: {servcie: db}') }, 'unknown key "servcie" in extends'],
    [{ '1.yml': `services:\n${chain}` }, 'limit of 100 levels'],
    [{ '1.yml': 'include: [a.yml]', 'a.yml': 'include: [1.yml]' }, 'a.yml:1:11: /p/1.yml includes itself'],
    [{ '1.yml': 'include: [d]', 'd/a': '' }, '1.yml:1:11: cannot read /p/d: it is a directory'],
    [{ '1.yml': 'include: ["oci://a/b"]' }, 'remote files are not supported'],
    [{ '1.yml': 'include: [f0]', ...doubling }, 'limit of 1,000 files'],
    [{ '1.yml': web('profiles: a') }, 'Expected a list of names'],
    [
      { '1.yml': `${web('depends_on: [db]')}  db: {profiles: [a]}` },
      'web depends on db, whose profiles are not active',
    ],
  ])('is refused in case %#', (files, problem) => {
    expect(load(files).problems).toEqual([expect.stringContaining(problem)]);
  });
});
