import type { SecretSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { base64Bytes, FILE_BYTES_MAX, validateConfigSpec, validateSecretSpec } from './file-spec-check.ts';
import { describeProblems } from './spec-problem.ts';

function aSpec({ name = 'password', data = 'aHVudGVyMg==', templateDriver = '' } = {}): SecretSpec {
  return { annotations: { name, labels: {} }, data, ...(templateDriver === '' ? {} : { templateDriver }) };
}

/** So many bytes of nothing in Base64. */
function zeros(bytes: number): string {
  const rest = bytes % 3;
  return 'AAAA'.repeat(Math.floor(bytes / 3)) + ['', 'AA==', 'AAA='][rest];
}

describe('a secret', () => {
  it.each([
    ['a plain one', aSpec()],
    ['a name with all that is allowed', aSpec({ name: `A.b_c-${'9'.repeat(58)}` })],
    ['one byte', aSpec({ data: zeros(1) })],
    ['as much as there may be', aSpec({ data: zeros(500 * 1024 - 1) })],
    ['a template', aSpec({ templateDriver: 'golang' })],
  ])('may be %s', (_name, spec) => {
    expect(validateSecretSpec(spec)).toEqual([]);
  });

  it.each([
    ['a name that is too long', aSpec({ name: 'x'.repeat(65) }), 'annotations.name'],
    ['a name with a slash', aSpec({ name: 'a/b' }), 'annotations.name'],
    ['a name that is a directory', aSpec({ name: '..' }), 'annotations.name'],
    ['no name', aSpec({ name: '' }), 'annotations.name'],
    ['nothing in it', aSpec({ data: '' }), 'data'],
    ['500 KiB', aSpec({ data: zeros(500 * 1024) }), 'data'],
    ['an unknown template driver', aSpec({ templateDriver: 'jinja' }), 'templateDriver'],
  ])('is refused with %s', (_name, spec, path) => {
    expect(validateSecretSpec(spec).map((problem) => problem.path)).toEqual([path]);
  });

  it('is in no complaint about it', () => {
    expect(describeProblems(validateSecretSpec(aSpec({ data: 'hunter2!' })))).not.toContain('hunter2');
  });
});

it('a config may be twice as large', () => {
  expect(validateConfigSpec(aSpec({ data: zeros(FILE_BYTES_MAX.config) }))).toEqual([]);
  expect(validateConfigSpec(aSpec({ data: zeros(FILE_BYTES_MAX.config + 1) }))).toHaveLength(1);
});

it('Base64 is measured without being read', () => {
  for (const bytes of [0, 1, 2, 3, 4, 100]) expect(base64Bytes(zeros(bytes))).toBe(bytes);
});
