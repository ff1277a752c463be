import { checkParser, malformedBytes, malformedText, malformedValue } from '@skep/testing/malformed';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readServiceFiles } from './service-files.ts';
import { parseEnvFile } from './source/env-file.ts';
import { readStackFile } from './stack/stack-file.ts';
import * as values from './values/index.ts';

const YAML = `x-base: &base
  image: "web:\${TAG:-1}"
services:
  web:
    <<: *base
    command: |
      echo 'a b'
    ports: ["80:80/tcp", {target: 81}]
`;
const STACK = {
  services: {
    web: {
      image: 'web',
      environment: ['A=b'],
      labels: { a: 'b' },
      ports: [{ target: 80, published: '80' }],
      volumes: ['data:/data:ro', { type: 'tmpfs', target: '/t' }],
      networks: { front: { aliases: ['a'] } },
      secrets: [{ source: 's', mode: 256 }],
      healthcheck: { test: ['CMD', 'true'], interval: '1s' },
      depends_on: { db: { condition: 'service_started' } },
      deploy: { replicas: 2, resources: { limits: { memory: '1g' } }, placement: { constraints: ['node.id==a'] } },
    },
    db: { extends: { service: 'base' }, env_file: [{ path: 'a.env', required: false }] },
    base: { image: 'db', profiles: ['x'] },
  },
  networks: { front: { ipam: { config: [{ subnet: '10.0.0.0/24' }] } } },
  volumes: { data: {} },
  secrets: { s: { external: true } },
};
const SERVICE = { name: 'web', image: 'web', replicas: 2, env: { A: 'b' }, ports: ['80:80'] };

function documents(text, value) {
  return fc.oneof(
    malformedBytes(text),
    malformedValue(value).map((one) => Buffer.from(JSON.stringify(one))),
  );
}

function readBytes() {
  throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
}

it('reads any Compose file, or lists its problems', { timeout: 60_000 }, async () => {
  const read = (bytes) => readStackFile([{ name: '/a/c.yml', bytes }], { stack: 's', environment: {}, readBytes });
  for (const text of [YAML, JSON.stringify(STACK)]) expect(read(Buffer.from(text)).problems ?? []).toEqual([]);
  await checkParser(documents(YAML, STACK), read);
});

it('reads any service file, or lists its problems', { timeout: 60_000 }, () =>
  checkParser(documents('name: web\nimage: web\nports:\n  - 80:80\n---\nname: db\nimage: db\n', SERVICE), (bytes) =>
    readServiceFiles([{ name: 'a.yml', bytes }], {}),
  ),
);

it('reads any env file, or lists its problems', () =>
  checkParser(malformedBytes('export A=b # c\nB="x\\n${A:-${C}}"\nC=\'y\nz\'\n'), (bytes) => {
    for (const format of [undefined, 'raw']) parseEnvFile(bytes, 'e', { format, lookup: () => undefined });
  }));

it('reads any short-form value, or gives its problem', () => {
  const parsers = Object.entries(values).filter(([name]) => name.startsWith('parse'));
  const samples = [
    '1h30m',
    '1.5g',
    '[::1]:80-81:80-81/udp',
    'type=bind,src=/a,"dst=/b"',
    'a:/b:ro',
    'nofile=1:2',
    "a 'b'",
  ];
  expect(parsers.length).toBeGreaterThan(10);
  return checkParser(malformedText(...samples), (text) => {
    for (const [name, parse] of parsers) expect(parse(text), name).toBeTypeOf('object');
  });
});
