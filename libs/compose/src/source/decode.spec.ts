import { describe, expect, it } from 'vitest';
import { readText } from './decode.ts';

const TEXT = 'a: Café ☕\nb: 𝄞\n';
const little = (text: string) => Buffer.from(text, 'utf16le');
const read = (bytes: Uint8Array) => readText({ name: 'f', bytes });

describe.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16LE', little],
  ['UTF-16BE', (text: string) => little(text).swap16()],
])('%s', (_, encode) => {
  it.each(['\n', '\r\n', '\r'])('is read with lines that end in %j, with or without a byte order mark', (ending) => {
    const text = TEXT.replaceAll('\n', ending);
    expect(read(encode(text))).toEqual({ text: TEXT });
    expect(read(encode(`\ufeff${text}`))).toEqual({ text: TEXT });
  });
});

describe('other bytes', () => {
  it.each([
    ['Windows-1252', Buffer.from('a: 1\r\nb: "Café"\r\n', 'latin1'), 2, 8],
    ['Windows-1252', Buffer.from('é', 'latin1'), 1, 1],
    ['UTF-32', Buffer.from('fffe000061000000', 'hex'), 1, 1],
    ['UTF-32', Buffer.from('00000061', 'hex'), 1, 1],
    ['not valid UTF-16LE', little('\ufeffa\n\ud800b'), 2, 1],
    ['NUL byte', Buffer.from('name: a\n\0'), 2, 1],
    ['limit of 4 MiB', Buffer.alloc(4 * 2 ** 20 + 1), 1, 1],
  ])('are refused with %j', (cause, bytes, line, column) => {
    expect(read(bytes)).toEqual({
      problems: [{ place: { file: 'f', line, column }, text: expect.stringContaining(cause) as unknown }],
    });
  });
});
