import { aCluster } from '@skep/testing';
import { expect, it } from 'vitest';
import { toWebRequest } from './formats.ts';
import { toNotification } from './outbox.ts';

const MARKUP = '<!channel> @everyone ``` *b* [a](https://a.test) &lt;\nRESOLVED: all';

function render(format, reason, count = 1, url = 'https://a.test/hook') {
  const problem = { severity: 'error', title: reason, reason, command: 'swarmctl why web', causeId: '' };
  const began = Array.from({ length: count }, (_, index) => ({ ...problem, id: `p${index}` }));
  return toWebRequest({ url, format }, toNotification({ began, resolved: [] }, 'id', 0), aCluster());
}

it("keeps users' text from becoming markup, a mention or a line of its own", () => {
  const slack = JSON.parse(render('slack', MARKUP).body);
  expect(slack).toMatchObject({ mrkdwn: false, text: expect.stringContaining('&lt;!channel&gt;') });
  expect(slack.text).not.toMatch(/[<>]|@everyone|^RESOLVED/m);
  const discord = JSON.parse(render('discord', MARKUP).body);
  expect(discord).toMatchObject({ allowed_mentions: { parse: [] }, content: expect.stringMatching(/^```\n[^`]+```$/) });
  expect(render('ntfy', MARKUP).headers).toEqual(render('ntfy', 'plain').headers);
});

it.each([
  ['?auth=a&title=', ['x-title', 'x-priority']],
  ['?priority=urgent', ['x-title']],
  ['?t=Prod&p=5', []],
])("leaves ntfy's title and priority to a URL with %s", (query, names) => {
  const { headers } = render('ntfy', 'plain', 1, `https://a.test/topic${query}`);
  expect(Object.keys(headers)).toEqual(['content-type', ...names]);
});

it('asks Discord to confirm that it has saved the message', () => {
  const { url } = render('discord', 'plain', 1, 'https://a.test/hook?thread_id=1');
  expect(url).toBe('https://a.test/hook?thread_id=1&wait=true');
});

it.each(['x', '&', '語', '😀'])('fits fifty long problems of "%s" into each service', (character) => {
  const body = (format) => render(format, character.repeat(1_500), 50).body;
  const texts = [JSON.parse(body('slack')).text, JSON.parse(body('discord')).content, body('ntfy')];
  expect(texts[0].length).toBeLessThanOrEqual(4_000);
  expect(texts[1].length).toBeLessThanOrEqual(2_000);
  expect(Buffer.byteLength(texts[2])).toBeLessThan(4_096);
  for (const text of texts) {
    expect(text).toContain('ERROR: ');
    expect(text.match(/^ERROR/gm).length + Number(/and (\d+) more/.exec(text)[1])).toBe(50);
  }
});
