import { describe, expect, it } from 'vitest';
import { parseRedisUrl } from './redis-archive.ts';

describe('parseRedisUrl', () => {
  const plain = { mode: 'standalone', usesTls: false, username: '', masterName: '', database: 0 };

  it.each([
    ['redis://cache', { hosts: [{ host: 'cache', port: 6379 }] }],
    [
      'rediss://a%40b@[fd00::1]:7000/3',
      { usesTls: true, username: 'a@b', database: 3, hosts: [{ host: 'fd00::1', port: 7000 }] },
    ],
    [
      'redis+sentinel://a,b:1/main/2',
      {
        mode: 'sentinel',
        masterName: 'main',
        database: 2,
        hosts: [
          { host: 'a', port: 26379 },
          { host: 'b', port: 1 },
        ],
      },
    ],
    ['rediss+cluster://a/', { mode: 'cluster', usesTls: true, hosts: [{ host: 'a', port: 6379 }] }],
  ])('reads %s', (url, parts) => expect(parseRedisUrl(url)).toEqual({ ...plain, ...parts }));

  it.each([
    ['redis://:hunter2@cache', /--archive-password-secret/],
    ['redis://user:hunter2/@x@cache', /--archive-password-secret/],
    ['redis://cache?password=hunter2', /--archive-password-secret/],
    ['redis://cache?auth=hunter2', /no query/],
    ['http://hunter2', /Expected "embedded"/],
    ['', /Expected "embedded"/],
    ['redis://cache:hunter2', /host is invalid/],
    ['redis://cache:65536', /host is invalid/],
    ['redis://a,b', /several hosts/],
    ['redis://%zz@a', /invalid escape/],
    ['redis://a/hunter2', /database is invalid/],
    ['redis+sentinel://a', /master name/],
    ['redis+cluster://a/1', /only database 0/],
  ])('refuses %s without quoting it', (url, problem) => {
    expect(parseRedisUrl(url)).toEqual({ problem: expect.stringMatching(problem) });
    expect(JSON.stringify(parseRedisUrl(url))).not.toContain('hunter2');
  });
});
