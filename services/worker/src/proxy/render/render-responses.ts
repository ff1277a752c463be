// What a route changes in its responses. The lines stand in its own pool, so other routes never meet them.
import type { RouteHeader } from '@skep/contracts';
import type { PoolKind } from '../checked-plan.ts';
import { fromVersion } from './render-common.ts';
import { IS_HTTP2 } from './render-hops.ts';

/** The content types to compress. HAProxy takes each as a prefix, so "text/" would include event streams. */
const TEXT_TYPES = [
  ...['html', 'plain', 'css', 'javascript', 'xml', 'csv', 'markdown', 'calendar', 'vtt'].map((name) => `text/${name}`),
  ...['json', 'javascript', 'x-javascript', 'xml', 'yaml'].map((name) => `application/${name}`),
  ...['ld', 'manifest', 'geo', 'hal', 'vnd.api', 'graphql-response'].map((name) => `application/${name}+json`),
  ...['xhtml', 'rss', 'atom'].map((name) => `application/${name}+xml`),
  'image/svg+xml',
].join(' ');

/** Below this, gzip's own bytes take most of what it saves. */
const COMPRESSED_BYTES_MIN = 256;

const LACKS_VARY = '!{ res.comp } !{ res.hdr(vary) -i accept-encoding }';

/**
 * HAProxy itself leaves out a response that is encoded, partial or marked no-transform. It weakens the ETag of one that
 * it compresses, and adds Vary.
 */
const COMPRESSION_LINES = [
  'compression algo gzip',
  `compression type ${TEXT_TYPES}`,
  ...fromVersion('3.2', [`compression minsize-res ${COMPRESSED_BYTES_MIN}`]),
  // Over HTTP/2, an earlier version shows a cut only by the Content-Length that compression removes.
  ...fromVersion('3.0', [], [`http-request del-header accept-encoding if ${IS_HTTP2}`]),
  // A range counts the bytes before compression, so it cannot resume this download.
  'http-response del-header accept-ranges if { res.comp }',
  // A cache must not give everybody the plain form, and takes the headers of a 304 for the form that it has.
  'http-after-response add-header vary Accept-Encoding ' +
    `if ${LACKS_VARY} { res.fhdr(content-type) -m beg -i ${TEXT_TYPES} } || ${LACKS_VARY} { status 304 }`,
];

/** The response rules of a pool and its twin. A repeated request passes both, so they must be idempotent. */
export function responseLines({ responses, stickyCookie }: PoolKind): string[] {
  if (responses === undefined) return [];
  const rules = responses.headers.map(headerRule);
  // A shared cache must not store the cookie, whatever the route says about caching.
  if (stickyCookie !== undefined && responses.headers.some(({ name }) => name.toLowerCase() === 'cache-control')) {
    rules.push(`add-header cache-control private if { res.cook(${stickyCookie}) -m found }`);
  }
  // Unlike "http-response", these also apply to the pool's own redirects, refusals and errors.
  return [...rules.map((rule) => `http-after-response ${rule}`), ...(responses.compress ? COMPRESSION_LINES : [])];
}

function headerRule({ name, value }: RouteHeader): string {
  if (value === undefined) return `del-header ${name}`;
  // HAProxy reads the value twice: as a word of its file, and then as a format, in which "%" starts an expression.
  const word = value.replaceAll('%', '%%').replace(/[^\w./=-]/g, (one) => `\\x${one.charCodeAt(0).toString(16)}`);
  return `set-header ${name} ${word}`;
}
