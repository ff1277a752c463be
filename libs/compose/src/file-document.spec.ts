import { readServiceFiles } from './service-files.ts';
import { describe, expect, it } from 'vitest';

function read(content: string, environment: Readonly<Record<string, string>> = {}) {
  return readServiceFiles([{ name: 'web.yaml', bytes: Buffer.from(content) }], environment);
}

describe('a file', () => {
  it('may hold secrets and configs, and services that use them', () => {
    const secret = 'kind: Secret\nname: pass\nfile: ./pass.txt\nlabels: { a: 1 }\n';
    const config = 'kind: Config\nname: motd\nenvironment: MOTD\ntemplate_driver: golang\n';
    const web =
      'name: web\nimage: nginx\nsecrets: [pass]\nconfigs: [{ source: motd, target: ' +
      '/etc/motd, uid: "5", mode: 0440 }]\n';
    const result = read([secret, config, web].join('---\n'), { MOTD: 'hello' });
    if (result.kind === 'problems') throw new Error(result.lines.join('\n'));
    const documentFile = 'web.yaml';
    expect(result.files).toEqual([
      {
        kind: 'secret',
        annotations: { name: 'pass', labels: { a: '1' } },
        content: { path: './pass.txt' },
        documentFile,
      },
      {
        kind: 'config',
        annotations: { name: 'motd', labels: {} },
        content: { text: 'hello' },
        documentFile,
        templateDriver: 'golang',
      },
    ]);
    expect(result.services[0]?.spec.task.container.files).toEqual({
      secrets: [{ source: 'pass', name: '', target: '', uid: 0, gid: 0 }],
      configs: [{ source: 'motd', name: '', target: '/etc/motd', uid: 5, gid: 0, mode: 0o440 }],
    });
  });

  it.each([
    [
      'kind: Secret\nname: a\n',
      'web.yaml:2:7: name: found 0 sources. Set exactly one of file, environment or content.',
    ],
    ['kind: Secret\nname: a/b\ncontent: x\n', 'web.yaml:2:7: name: invalid value "a/b". Expected 1 to 64 letters'],
    ['kind: Config\nname: a\nenvironment: NONE\n', 'web.yaml:3:14: environment: variable "NONE" is not set.'],
    [
      'name: web\nimage: nginx\nsecrets: [a, a]\n',
      'web.yaml:3:14: secrets[1]: invalid value "/run/secrets/a". Expected a path',
    ],
    [
      'name: web\nimage: nginx\nsecrets: [{ source: a, uid: bob }]\n',
      'web.yaml:3:29: secrets[0].uid: invalid value "bob". Expected a numeric user or group ID',
    ],
  ])('says where a secret or config is wrong: %j', (content, line) => {
    expect(read(content)).toEqual({ kind: 'problems', lines: [expect.stringContaining(line) as unknown] });
  });
});
