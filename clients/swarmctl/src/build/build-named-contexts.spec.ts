import { expect, it } from 'vitest';
import { inlineContexts } from './build-named-contexts.ts';

const additionalContexts = [
  { name: 'base', kind: 'image', source: 'real:1' },
  { name: 'lib', kind: 'folder', source: '/lib' },
];
const inline = (text) => inlineContexts({ additionalContexts, args: { FROM: 'base' } }, text);

it.each([
  [
    'FROM base:latest AS a\r\n  COPY \\\r\n --from=base base /',
    'FROM real:1 AS a\r\n  COPY \\\r\n --from=real:1 base /',
  ],
  ['ARG FROM\nFROM --platform=a $FROM', 'ARG FROM\nFROM --platform=a real:1'],
  ['FROM a\nRUN --mount=from=base,dst=/a b --from=base', 'FROM a\nRUN --mount=from=real:1,dst=/a b --from=base'],
  ['\uFEFFFROM base\nFROM base', 'FROM real:1\nFROM real:1'],
])('writes the image into %j, and warns of the unused folder', (given, text) => {
  expect(inline(given)).toEqual({ text, warnings: [expect.stringContaining('"lib" is ignored')] });
});

it('refuses a folder whose name the builder would pull', () => {
  expect(() => inline('FROM a\nCOPY --from=lib . .')).toThrow('Docker Engine 23');
});
