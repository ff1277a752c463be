import { HttpError } from '@skep/ports';
import { expect, it } from 'vitest';
import { checkHost } from './host-check.ts';

const ours = (path) => ({ status: 200, headers: {}, body: `${path.split('/').at(-1)}.ours` });
const to = (origin) => (path) => ({ status: 301, headers: { location: origin + path }, body: '' });
const failing = (error: Error) => () => Promise.reject(error);

it.each([
  ['the cluster', { 'http://app.test': ours }, undefined],
  ['another cluster', { 'http://app.test': (path) => ours(`${path}x`) }, 'another server answers, with status 200'],
  ['a redirect to HTTPS', { 'http://app.test': to('https://app.test:443'), 'https://app.test': ours }, undefined],
  ['a redirect to another name', { 'http://app.test': to('//www.test'), 'http://www.test': ours }, undefined],
  ['a redirect to another path', { 'http://app.test': to('/login?') }, 'another server answers, with status 301'],
  ['another port', { 'http://app.test': to('https://app.test:8443') }, 'it redirects to a port other than 80 and 443'],
  ['a loop', { 'http://app.test': to('') }, 'it redirects more than 10 times'],
  ['no address', { 'http://app.test': failing(new HttpError('', 'unknown-host')) }, 'the name has no address'],
  [
    'a closed port 443',
    {
      'http://app.test': to('https://app.test'),
      'https://app.test': failing(new HttpError('connection refused', 'other', '192.0.2.1')),
    },
    'connection refused at 192.0.2.1, after a redirect',
  ],
])('checks a host that leads to %s', async (_, servers, reason) => {
  const http = async ({ url, trust, direct }) => {
    expect({ trust, direct }).toEqual({ trust: 'any', direct: 'all' });
    return servers[new URL(url).origin](new URL(url).pathname);
  };
  expect(await checkHost(http, { host: 'app.test', thumbprint: 'ours' }, new AbortController().signal)).toBe(reason);
});
