import type { FileReference, Mount } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { containerFilesOf, containerPath } from './container-files.ts';
import { emptyContainerSpec } from '../specs/empty-specs.ts';
import { validateServiceSpec } from '../validation/service-spec-check.ts';
import { aService } from '../testing/builders.ts';

function aReference(overrides: Partial<FileReference> = {}): FileReference {
  return { source: 'password', name: '', target: '', uid: 0, gid: 0, ...overrides };
}

describe('the place of a secret or config', () => {
  it.each([
    ['secret', {}, '/run/secrets/password'],
    ['secret', { source: 'id1', name: 'password' }, '/run/secrets/password'],
    ['secret', { target: 'db/pass' }, '/run/secrets/db/pass'],
    ['secret', { target: '/etc//pass' }, '/etc/pass'],
    ['config', {}, '/password'],
    ['config', { target: 'etc/app.conf' }, '/etc/app.conf'],
  ] as const)('of a %s %o is %s', (kind, reference, path) => {
    expect(containerPath(kind, aReference(reference))).toBe(path);
  });

  it('comes with owner and mode', () => {
    const files = { secrets: [aReference({ uid: 5 })], configs: [aReference({ mode: 0o400 })] };
    expect(containerFilesOf({ files }).map(({ kind, uid, mode }) => [kind, uid, mode])).toEqual([
      ['secret', 5, 0o444],
      ['config', 0, 0o400],
    ]);
    expect(containerFilesOf(emptyContainerSpec('x'))).toEqual([]);
  });
});

describe('a service', () => {
  const pathsOf = (secrets: FileReference[], configs: FileReference[] = [], mounts: Mount[] = []) => {
    const { spec } = aService({ spec: { task: { container: { files: { secrets, configs }, mounts } } } });
    return validateServiceSpec(spec).map(({ path }) => path.replace('task.container.files.', ''));
  };
  const mount: Mount = {
    type: 'tmpfs',
    source: '',
    target: '/run/secrets/password/',
    readOnly: false,
    tmpfsSizeBytes: 0,
  };

  it('may have a secret in two places, and a mount around it', () => {
    const around = { ...mount, target: '/run' };
    expect(pathsOf([aReference(), aReference({ target: 'again' })], [aReference()], [around])).toEqual([]);
  });

  it.each([
    ['without a name', [aReference({ source: '' })], 'secrets[0].source'],
    ['two at one place', [aReference(), aReference({ source: 'other', target: 'password' })], 'secrets[1].target'],
    ['one below another', [aReference(), aReference({ target: 'password/x' })], 'secrets[1].target'],
    ['out of the directory', [aReference({ target: '../x' })], 'secrets[0].target'],
    ['at a directory', [aReference({ target: 'x/' })], 'secrets[0].target'],
    ['with a mode that runs as its owner', [aReference({ mode: 0o4444 })], 'secrets[0].mode'],
    ['with a negative owner', [aReference({ uid: -1 })], 'secrets[0].uid'],
  ])('is refused with secrets %s', (_name, secrets, path) => {
    expect(pathsOf(secrets)).toContain(path);
  });

  it('is refused when a config is where a secret or a mount is', () => {
    const config = aReference({ target: '/run/secrets/password' });
    expect(pathsOf([aReference()], [config])).toEqual(['configs[0].target']);
    expect(pathsOf([], [config], [mount])).toEqual(['configs[0].target']);
  });
});
