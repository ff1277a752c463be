import { describe, expect, it } from 'vitest';
import { findComposeFiles, readProjectName } from './find-project.ts';

function disk(files, environment = {}) {
  const exists = (name) => name in files;
  const readBytes = (name) => {
    if (exists(name)) return Buffer.from(files[name]);
    throw Object.assign(new Error('missing'), { code: 'ENOENT' });
  };
  return { environment, exists, readBytes };
}
const empty = (...names) => Object.fromEntries(names.map((name) => [name, '']));

describe('findComposeFiles', () => {
  it('takes the nearest directory, with the override file beside it', () => {
    const files = empty(
      '/compose.yaml',
      '/a/docker-compose.yml',
      '/a/compose.override.yaml',
      '/a/b/compose.override.yml',
    );
    expect(findComposeFiles('/a/b', disk(files))).toMatchObject({
      paths: ['/a/docker-compose.yml', '/a/compose.override.yaml'],
      warnings: [],
    });
    expect(findComposeFiles('/a/b', disk({}))).toMatchObject({ paths: [] });
  });

  it('warns when several names exist', () => {
    expect(findComposeFiles('/a', disk(empty('/a/compose.yml', '/a/compose.yaml')))).toMatchObject({
      paths: ['/a/compose.yaml'],
      warnings: ['using /a/compose.yaml, and ignoring /a/compose.yml. Keep only one of them.'],
    });
  });

  it('prefers COMPOSE_FILE, also from .env, whose variables then apply', () => {
    const files = { ...empty('/a/compose.yaml'), '/a/.env': 'COMPOSE_FILE=x/one.yml:/two.yml\nTAG=3' };
    expect(findComposeFiles('/a', disk(files))).toMatchObject({
      paths: ['/a/x/one.yml', '/two.yml'],
      environment: { TAG: '3' },
    });
    const environment = { COMPOSE_FILE: 'p:q,r', COMPOSE_PATH_SEPARATOR: ',' };
    expect(findComposeFiles('/a', disk(files, environment))).toMatchObject({ paths: ['/a/p:q', '/a/r'] });
  });
});

describe('readProjectName', () => {
  it.each([
    ['the directory', ['services: {}'], {}, {}, 'myapp2'],
    ['the last name', ['name: one', 'name: ${N:-Two}', 'services: {}'], {}, {}, 'two'],
    ['a name beside a missing variable', ['name: one\nx-a: ${A:?}'], {}, {}, 'one'],
    ['.env', ['name: one'], { '/_My App.2/.env': 'COMPOSE_PROJECT_NAME=dot' }, {}, 'dot'],
    [
      'the environment',
      ['name: one'],
      { '/_My App.2/.env': 'COMPOSE_PROJECT_NAME=dot' },
      { COMPOSE_PROJECT_NAME: 'e' },
      'e',
    ],
  ])('uses %s', (_, texts, files, environment, name) => {
    const sources = texts.map((text, index) => ({ name: `/_My App.2/${index}.yml`, bytes: Buffer.from(text) }));
    expect(readProjectName(sources, disk(files, environment))).toEqual({ kind: 'name', name });
  });

  it('does not guess when the name cannot be read', () => {
    const sources = [{ name: '/a/c.yml', bytes: Buffer.from('name: ${N:?}') }];
    expect(readProjectName(sources, disk({}))).toMatchObject({ lines: [expect.stringContaining('/a/c.yml:1:7: ')] });
  });
});
