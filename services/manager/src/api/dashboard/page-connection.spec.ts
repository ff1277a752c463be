import { checkParser, malformedJson } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { parseFrame } from './page-connection.ts';

const FRAMES = [
  { id: 1, method: 'getService', request: { reference: 'web' } },
  { id: 2, input: { text: 'ls\n' } },
  { id: 3, input: { columns: 80, rows: 24 } },
  { id: 4, cancel: true },
];

it.each(FRAMES)('reads the frame %j', (frame) => {
  expect(parseFrame(JSON.stringify(frame))).toEqual(frame);
});

it.each([
  '',
  'null',
  '{"id":"1","cancel":true}',
  '{"id":1,"method":"live","request":null}',
  '{"id":1,"input":null}',
  '{"id":1,"input":{"text":1}}',
  '{"id":1,"input":{"columns":1.5,"rows":1}}',
])('refuses %j', (text) => {
  expect(parseFrame(text)).toBeUndefined();
});

it.each([
  ['is nested too deeply', `${'['.repeat(100_000)}${']'.repeat(100_000)}`],
  ['has too many values', `[${'0,'.repeat(50_000)}0]`],
])('refuses a frame that %s', (_why, value) => {
  expect(parseFrame(`{"id":1,"method":"live","request":{"a":${value}}}`)).toBeUndefined();
});

it('returns a well-formed frame or nothing for any text', () =>
  checkParser(malformedJson(...FRAMES), (text) => {
    const frame = parseFrame(text);
    if (frame === undefined) return;
    expect(frame.id).toBeTypeOf('number');
    if ('cancel' in frame) expect(frame.cancel).toBe(true);
    else if ('method' in frame)
      expect(frame).toMatchObject({ method: expect.any(String), request: expect.any(Object) });
    else if ('text' in frame.input) expect(frame.input.text).toBeTypeOf('string');
    else expect([frame.input.columns, frame.input.rows].every(Number.isInteger)).toBe(true);
  }));
