import { describe, expect, it } from 'vitest';
import { checkServiceShape } from './schema-check.ts';
import { Budget } from './source/limits.ts';
import { parseYaml } from './source/parse-yaml.ts';

function check(keys: string) {
  const bytes = Buffer.from(`{ name: web, image: web, ${keys} }`);
  const [root] = parseYaml({ name: 'web.yaml', bytes }, new Budget()).documents;
  if (root === undefined) throw new Error('no document');
  const shape = checkServiceShape(root);
  return 'document' in shape ? shape.document : shape.problems.map(({ text }) => text);
}

describe('the types of an apply document', () => {
  it.each([
    ['deploy: { replicas: "2", mode: "replicated " }', { deploy: { replicas: 2, mode: 'replicated' } }],
    ['deploy: { replicas: 010 }', { deploy: { replicas: 10 } }],
    ['tty: yes, init: "false", command: ', { tty: true, init: false }],
    ['hostname: 123, user: 0100', { hostname: '123', user: '0100' }],
    ['logging: { options: { a: 1.10, b: True, c: } }', { logging: { options: { a: '1.10', b: 'true', c: '' } } }],
    ['gpus: [{ count: "2" }, { count: all }]', { gpus: [{ count: 2 }, { count: 'all' }] }],
    ['secrets: [{ source: a, mode: 500 }]', { secrets: [{ source: 'a', mode: '0500' }] }],
    ['secrets: [{ source: a, mode: 256 }]', { secrets: [{ source: 'a', mode: '0400' }] }],
  ])('come from the schema: %s', (keys, expected) => {
    expect(check(keys)).toEqual({ name: 'web', image: 'web', ...expected });
  });

  it.each([
    ['deploy: { replicas: 1.5 }', 'deploy.replicas: invalid value "1.5". Expected a whole number.'],
    ['deploy: { replicas: "" }', 'deploy.replicas: invalid value "". Expected a whole number.'],
    ['tty: 1', 'tty: invalid value "1". Expected true or false.'],
    ['x-note: 1', 'unknown key "x-note"'],
  ])('are not forced: %s', (keys, message) => {
    expect(check(keys)).toEqual([expect.stringContaining(message)]);
  });
});
