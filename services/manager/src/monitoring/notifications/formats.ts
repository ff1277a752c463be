import type { Cluster, Notification, Receiver } from '@skep/contracts';

/** Below Slack's 4,000 characters, Discord's 2,000 characters and ntfy's 4,096 bytes. */
const TEXT_BYTES_MAX = { json: 3_800, slack: 3_800, discord: 1_900, ntfy: 3_800 } as const;
/** Lines are cut to this length, so that the three lines of one problem always fit. */
const LINE_BYTES_MAX = 500;
const EFFECTS_SHOWN_MAX = 5;
const DISCORD_SUPPRESS_EMBEDS = 4;
/** The query parameters with which an ntfy URL can set the title and the priority. A header would override them. */
const NTFY_PARAMETERS = {
  title: ['x-title', 'title', 't'],
  priority: ['x-priority', 'priority', 'prio', 'p'],
} as const;
/** Control characters, Unicode's line separators, and the marks that reorder text. */
const UNSAFE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu;

export interface WebRequest {
  readonly url: string;
  readonly method: 'GET' | 'POST';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** A notification without problems or news is a test. */
export function toWebRequest(
  { url, format }: Pick<Receiver, 'url' | 'format'>,
  notification: Notification,
  cluster: Cluster,
): WebRequest {
  if (format === 'heartbeat') return { url, method: 'GET', headers: {} };
  const { name } = cluster.spec.annotations;
  const text = (escape = (line: string): string => line): string =>
    describe(notification, name, TEXT_BYTES_MAX[format], escape);
  const { id, createdAtMs, problems, problemCount, resolved, resolvedCount, news } = notification;
  const event = problemCount > 0 ? 'problem' : resolvedCount > 0 ? 'resolved' : news ? 'news' : 'test';
  switch (format) {
    case 'json':
      return postJson(url, {
        id,
        event,
        time: new Date(createdAtMs).toISOString(),
        cluster: { id: cluster.id, name },
        text: text(),
        problems,
        problemCount,
        resolved: resolved.map((problem) => ({ id: problem.id, title: problem.title })),
        resolvedCount,
      });
    case 'slack':
      return postJson(url, { text: text(escapeForSlack), mrkdwn: false, unfurl_links: false, unfurl_media: false });
    case 'discord': {
      // Nothing is markup inside a code block, and only backticks can end it.
      const content = ['```', text((line) => line.replaceAll('`', "'")), '```'].join('\n');
      return postJson(withConfirmation(url), {
        content,
        allowed_mentions: { parse: [] },
        flags: DISCORD_SUPPRESS_EMBEDS,
      });
    }
    case 'ntfy': {
      // Headers control ntfy, so users' text goes only into the body.
      const priority = problems.some(({ severity }) => severity === 'error') ? 'high' : 'default';
      const { searchParams } = new URL(url);
      const isUnset = (names: readonly string[]): boolean => names.every((one) => !searchParams.get(one));
      const headers = {
        'content-type': 'text/plain; charset=utf-8',
        ...(isUnset(NTFY_PARAMETERS.title) && { 'x-title': `Skep: ${event}` }),
        ...(isUnset(NTFY_PARAMETERS.priority) && { 'x-priority': priority }),
      };
      return { url, method: 'POST', headers, body: text() };
    }
  }
}

/** Without `wait=true`, Discord also reports success for a message that it does not save. */
function withConfirmation(url: string): string {
  const confirmed = new URL(url);
  confirmed.searchParams.set('wait', 'true');
  return confirmed.href;
}

function postJson(url: string, body: unknown): WebRequest {
  return { url, method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

/** Slack's mentions and links need angle brackets. Servers that imitate it also act on a bare "@name". */
function escapeForSlack(line: string): string {
  const escaped = line.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return escaped.replace(/(?<![a-z0-9])@/gi, '@\u200b');
}

function describe(
  { problems, problemCount, resolved, resolvedCount, news }: Notification,
  clusterName: string,
  bytesMax: number,
  escape: (line: string) => string,
): string {
  const footer = escape(`Cluster: ${clusterName}`);
  let left = problemCount + resolvedCount + (news?.items.length ?? 0);
  if (left === 0) return `This is a test message from Skep.\n${footer}`;
  const ids = new Set(problems.map(({ id }) => id));
  const byCause = Map.groupBy(problems, ({ causeId }) => (ids.has(causeId) ? causeId : ''));
  const entries = [
    ...(byCause.get('') ?? []).flatMap(({ id, severity, title, reason, command }) => [
      [`${severity.toUpperCase()}: ${title}`, `  ${reason}`, `  Next: ${command}`],
      ...(byCause.get(id) ?? []).slice(0, EFFECTS_SHOWN_MAX).map((effect) => [`  - ${effect.title}`]),
    ]),
    ...resolved.map(({ title }) => [`RESOLVED: ${title}`]),
    ...(news?.items.map((line) => [line]) ?? []),
  ];
  const more = (): string => `and ${left} more; see "swarmctl status"\n`;
  let text = '';
  for (const lines of entries) {
    const entry = lines.map((line) => `${shorten(escape(line.replace(UNSAFE, ' ')))}\n`).join('');
    if (Buffer.byteLength(text + entry + more() + footer) > bytesMax) break;
    text += entry;
    left -= 1;
  }
  return `${text}${left > 0 ? more() : ''}${footer}`;
}

function shorten(line: string): string {
  const { read } = new TextEncoder().encodeInto(line, new Uint8Array(LINE_BYTES_MAX));
  return read === line.length ? line : `${line.slice(0, read)}…`;
}
