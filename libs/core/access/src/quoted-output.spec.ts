import { expect, it } from 'vitest';
import { withoutOutput, withQuotedOutput } from './quoted-output.ts';

const ROW = 'duplicate key (email)=(ann@example.com)';
const LONG = `${ROW} `.repeat(20);

it.each([
  ['any wording', `"${ROW}", said the loader. Try again.`, [ROW], '"<redacted>", said the loader. Try again.'],
  ['a quote that starts in another', 'Got one two three.', ['two three', 'one two'], 'Got <redacted>.'],
  ['a message that was cut', `Got ${LONG}`.slice(0, 300), ['key', LONG], 'Got <redacted>'],
])('hides the output in %s', (_, error, outputs, shown) => {
  const stored = withQuotedOutput({ error }, {}, outputs);
  expect(stored.error).toBe(error);
  expect(withoutOutput(stored)).toEqual({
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
  expect(JSON.stringify(withoutOutput(ended))).not.toMatch(/ann@|bob/);
});
