import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readRegistryAuth } from './docker-config.ts';

let directory = '';

function decoded(header: string | undefined): unknown {
  return header === undefined ? undefined : JSON.parse(Buffer.from(header, 'base64url').toString('utf8'));
}

async function read(registry: string, config: unknown): Promise<unknown> {
  writeFileSync(join(directory, 'config.json'), typeof config === 'string' ? config : JSON.stringify(config));
  const environment = { DOCKER_CONFIG: directory, PATH: `${directory}:${process.env['PATH'] ?? ''}` };
  return decoded(await readRegistryAuth(registry, environment));
}

describe('registry credentials', () => {
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'skep-docker-config-'));
    const helper = `#!/bin/sh
read -r server
case "$server" in
  a.example.com) echo '{"Username":"helped","Secret":"s3cret"}' ;;
  t.example.com) echo '{"Username":"<token>","Secret":"t0ken"}' ;;
  *) echo "credentials not found"; exit 1 ;;
esac
`;
    writeFileSync(join(directory, 'docker-credential-test'), helper, { mode: 0o755 });
  });

  afterAll(() => rmSync(directory, { recursive: true }));

  const auth = Buffer.from('me:pass:word').toString('base64');

  it.each([
    [
      'the registry as it is named',
      'r.example.com:5000',
      { auths: { 'r.example.com:5000': { auth } } },
      { username: 'me', password: 'pass:word', serveraddress: 'r.example.com:5000' },
    ],
    [
      "Docker's own registry",
      'docker.io',
      { auths: { 'https://index.docker.io/v1/': { auth } } },
      { username: 'me', password: 'pass:word', serveraddress: 'https://index.docker.io/v1/' },
    ],
    [
      'an identity token',
      'r.example.com',
      { auths: { 'r.example.com': { auth, identitytoken: 'x' } } },
      { identitytoken: 'x', serveraddress: 'r.example.com' },
    ],
    [
      'the helper of the registry',
      'a.example.com',
      { credHelpers: { 'a.example.com': 'test' } },
      { username: 'helped', password: 's3cret', serveraddress: 'a.example.com' },
    ],
    [
      'the helper for all',
      't.example.com',
      { credsStore: 'test', auths: { 't.example.com': {} } },
      { identitytoken: 't0ken', serveraddress: 't.example.com' },
    ],
    ['nothing where a helper knows nothing', 'b.example.com', { credsStore: 'test' }, undefined],
    ['nothing where nobody has logged in', 'b.example.com', { auths: { 'r.example.com': { auth } } }, undefined],
  ])('are read from %s', async (_situation, registry, config, want) => {
    expect(await read(registry, config)).toEqual(want);
  });

  it.each([
    ['https://r.example.com/v1/', true],
    ['http://r.example.com', true],
    ['r.example.com/v2/', true],
    ['https://r.example.com:5000/v1/', false],
    ['https://r.example.com.other.example/', false],
    ['https://other.example/r.example.com', false],
  ])('under the key %s belong to r.example.com: %j', async (key, belongs) => {
    const login = { username: 'me', password: 'pass:word', serveraddress: 'r.example.com' };
    expect(await read('r.example.com', { auths: { [key]: { auth } } })).toEqual(belongs ? login : undefined);
  });

  it('under the exact key win over those under a URL', async () => {
    const auths = { 'https://r.example.com/v1/': { identitytoken: 'old' }, 'r.example.com': { identitytoken: 'new' } };
    expect(await read('r.example.com', { auths })).toMatchObject({ identitytoken: 'new' });
  });

  it.each(['u', 'us', 'use', 'user'])('are padded, as engines want them, for %j', async (user) => {
    const login = Buffer.from(`${user}:p`).toString('base64');
    writeFileSync(join(directory, 'config.json'), JSON.stringify({ auths: { r: { auth: login } } }));
    expect((await readRegistryAuth('r', { DOCKER_CONFIG: directory }))?.length).toSatisfy((n: number) => n % 4 === 0);
  });

  it('are nobody’s when there are no settings', async () => {
    expect(await readRegistryAuth('r.example.com', { DOCKER_CONFIG: join(directory, 'none') })).toBeUndefined();
  });

  it('are refused without a word of what they hold when the settings are not JSON', async () => {
    await expect(read('r', '{"auths": s3cret')).rejects.toThrow(/it is not valid JSON/);
    await expect(read('r', '{"auths": s3cret')).rejects.not.toThrow(/s3cret/);
  });

  it('are refused when the helper is missing', async () => {
    await expect(read('r', { credsStore: 'missing' })).rejects.toThrow('Cannot run docker-credential-missing');
  });
});
