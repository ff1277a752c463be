import { LEVEL_OF_RECORDED_QUOTES } from '@skep/store';
import { expect, it } from 'vitest';
import { withoutOutput, withQuotedOutput } from './quoted-output.ts';

const ROW = 'duplicate key (email)=(ann@example.com)';
const LONG = `${ROW} `.repeat(20);
const viewAt = (featureLevel = LEVEL_OF_RECORDED_QUOTES) => ({ cluster: () => ({ featureLevel }) });

it.each([
  ['any wording', `"${ROW}", said the loader. Try again.`, [ROW], '"<redacted>", said the loader. Try again.'],
  ['a quote that starts in another', 'Got one two three.', ['two three', 'one two'], 'Got <redacted>.'],
  ['a message that was cut', `Got ${LONG}`.slice(0, 300), ['key', LONG], 'Got <redacted>'],
])('hides the output in %s', (_, error, outputs, shown) => {
  const stored = withQuotedOutput({ error }, {}, outputs);
  expect(stored.error).toBe(error);
  expect(withoutOutput(viewAt(), stored)).toEqual({
    error: shown,
    quoted: { outputs: outputs.map(() => '<redacted>') },
  });
});

it('stores no output that no message has', () => {
  expect(withQuotedOutput({ error: 'It failed' }, {}, [ROW, ''])).toEqual({ error: 'It failed' });
});

it('keeps the output that the operation has quoted before', () => {
  const begun = withQuotedOutput({ parameters: { failure: `Got ${ROW}.` } }, {}, [ROW]);
  const ended = withQuotedOutput({ ...begun, error: `Got ${ROW}. Then came bob.` }, begun, ['bob']);
  expect(JSON.stringify(withoutOutput(viewAt(), ended))).not.toMatch(/ann@|bob/);
});

it('hides a whole message without recorded output until an upgrade has ended', () => {
  const record = { error: `Got ${ROW}.` };
  expect(withoutOutput(viewAt(LEVEL_OF_RECORDED_QUOTES - 1), record)).toEqual({ error: '<redacted>' });
  expect(withoutOutput(viewAt(), record)).toEqual(record);
});
