import dnsPacket, { type Answer, type DecodedPacket } from 'dns-packet';

/** What one client asks. */
export interface DnsQuestion {
  /** In lower case, without the trailing dot. */
  readonly name: string;
  /** "A", "AAAA", "PTR"... */
  readonly type: string;
}

export interface DnsQuery {
  readonly id: number;
  readonly question: DnsQuestion;
  /** The question as it was spelled: it goes back unchanged. */
  readonly originalName: string;
  readonly recursionDesired: boolean;
  /** Largest UDP answer the client takes: 512 unless it says otherwise (RFC 6891). */
  readonly udpBytesMax: number;
  readonly hasExtension: boolean;
}

/** One record. Without a name it belongs to the name that was asked for, as that was spelled. */
export type DnsRecord =
  | { readonly type: 'A' | 'AAAA'; readonly name?: string; readonly address: string }
  | { readonly type: 'PTR'; readonly name?: string; readonly target: string }
  | { readonly type: 'SRV'; readonly name?: string; readonly target: string; readonly port: number };

/** Addresses as records of their kinds. */
export function addressRecords(addresses: readonly string[], name?: string): DnsRecord[] {
  const of = name === undefined ? {} : { name };
  return addresses.map((address) => ({ type: address.includes(':') ? 'AAAA' : 'A', address, ...of }));
}

/** An answer that needs nobody else. */
export interface DnsReply {
  readonly code: 'ok' | 'no-such-name' | 'failure' | 'refused' | 'not-implemented';
  /** None with `ok` means that the name exists and has nothing of the type. */
  readonly records: readonly DnsRecord[];
  /** What the asker will want to know next; left out when there is no room. */
  readonly additionals?: readonly DnsRecord[];
  readonly ttlSeconds: number;
}

const RESPONSE_CODES = { ok: 0, failure: 2, 'no-such-name': 3, 'not-implemented': 4, refused: 5 } as const;

const TRUNCATED = 1 << 9;
const AUTHORITATIVE = 1 << 10;
const RECURSION_DESIRED = 1 << 8;
const RECURSION_AVAILABLE = 1 << 7;
const OPCODE_MASK = 0x7800;
const RESPONSE_CODE_MASK = 0x000f;

const HEAD_BYTES = 12;
const UDP_BYTES_DEFAULT = 512;
/** Fits a minimal IPv6 packet, so it is never fragmented (DNS flag day 2020). */
const UDP_BYTES_MAX = 1232;

/** Undefined for what is not an ordinary query with one question: nothing sensible can be said to that. */
export function parseQuery(bytes: Uint8Array): DnsQuery | undefined {
  const packet = decode(bytes);
  if (packet === undefined) return undefined;
  const flags = packet.flags ?? 0;
  const [question, ...others] = packet.questions ?? [];
  if (packet.type !== 'query' || question === undefined || others.length > 0) return undefined;
  if ((flags & OPCODE_MASK) !== 0) return undefined;
  const extension = packet.additionals?.find((record) => record.type === 'OPT');
  const offered = extension?.type === 'OPT' ? (extension.udpPayloadSize ?? UDP_BYTES_DEFAULT) : UDP_BYTES_DEFAULT;
  return {
    id: packet.id ?? 0,
    question: { name: question.name.toLowerCase().replace(/\.$/, ''), type: question.type },
    originalName: question.name,
    recursionDesired: (flags & RECURSION_DESIRED) !== 0,
    udpBytesMax: Math.max(UDP_BYTES_DEFAULT, Math.min(offered, UDP_BYTES_MAX)),
    hasExtension: extension !== undefined,
  };
}

/** The reply as a packet of at most `bytesMax` bytes; see `encodeWithin` for what does not fit. */
export function encodeReply(query: DnsQuery, reply: DnsReply, bytesMax: number): Uint8Array {
  const toAnswer = (record: DnsRecord): Answer => encodeRecord(record, query.originalName, reply.ttlSeconds);
  const { code, records, additionals = [] } = reply;
  const packet = { code, flags: 0, answers: records.map(toAnswer), additionals: additionals.map(toAnswer) };
  return encodeWithin(bytesMax, query, packet);
}

/**
 * Another server's answer to a search for the word that was asked for, as an answer to that: the word is an alias of
 * the name that was found. Else whether there is no such name, or the server could not tell.
 */
export function encodeFound(
  query: DnsQuery,
  foundName: string,
  answer: Uint8Array,
  bytesMax: number,
): Uint8Array | 'no-such-name' | 'failure' {
  const packet = decode(answer);
  if (packet === undefined) return 'failure';
  const flags = packet.flags ?? 0;
  const code = flags & RESPONSE_CODE_MASK;
  if (code !== RESPONSE_CODES.ok) return code === RESPONSE_CODES['no-such-name'] ? 'no-such-name' : 'failure';
  // None means that the name is there and has nothing of the type, which is not the same as not being there.
  const answers = packet.answers ?? [];
  const { originalName: name } = query;
  const alias = { type: 'CNAME' as const, name, ttl: 1, class: 'IN' as const, data: foundName };
  const found: Packet = { code: 'ok', flags: flags & TRUNCATED, answers: [alias, ...answers], additionals: [] };
  return encodeWithin(bytesMax, query, found);
}

/** Whether an answer says that there is nothing of the name, of whatever type. */
export function isNoSuchName(answer: Uint8Array): boolean {
  return ((answer[3] ?? 0) & RESPONSE_CODE_MASK) === RESPONSE_CODES['no-such-name'];
}

/** A query of one's own. */
export function encodeQuery(name: string, type: string): Uint8Array {
  return dnsPacket.encode({ type: 'query', id: 0, flags: RECURSION_DESIRED, questions: [{ type: type as 'A', name }] });
}

function encodeRecord(record: DnsRecord, askedName: string, ttl: number): Answer {
  const head = { name: record.name ?? askedName, ttl, class: 'IN' as const };
  switch (record.type) {
    case 'A':
    case 'AAAA':
      return { ...head, type: record.type, data: record.address };
    case 'PTR':
      return { ...head, type: 'PTR', data: record.target };
    case 'SRV':
      return { ...head, type: 'SRV', data: { priority: 0, weight: 0, port: record.port, target: record.target } };
  }
}

interface Packet {
  readonly code: DnsReply['code'];
  readonly flags: number;
  readonly answers: Answer[];
  readonly additionals: Answer[];
}

/**
 * What does not fit is left out: first what was not asked for, then the last answers, which the head says. The asker
 * then comes by TCP; one that can't (musl before 1.2.4) does with the answers that it has.
 */
function encodeWithin(bytesMax: number, query: DnsQuery, packet: Packet): Uint8Array {
  const whole = encodePacket(query, packet);
  if (whole.length <= bytesMax) return whole;
  let bytesLeft = bytesMax - encodePacket(query, { ...packet, answers: [], additionals: [] }).length;
  const answers: Answer[] = [];
  for (const answer of packet.answers) {
    // Names are written out each time, so that an answer is as long among others as alone.
    bytesLeft -= dnsPacket.encodingLength({ answers: [answer] }) - HEAD_BYTES;
    if (bytesLeft < 0) break;
    answers.push(answer);
  }
  const flags = answers.length < packet.answers.length ? packet.flags | TRUNCATED : packet.flags;
  return encodePacket(query, { ...packet, flags, answers, additionals: [] });
}

function encodePacket(query: DnsQuery, { code, flags, answers, additionals }: Packet): Uint8Array {
  const extension = { type: 'OPT', name: '.', udpPayloadSize: UDP_BYTES_MAX, flags: 0, options: [] } as never;
  return dnsPacket.encode({
    type: 'response',
    id: query.id,
    flags:
      flags |
      AUTHORITATIVE |
      RECURSION_AVAILABLE |
      (query.recursionDesired ? RECURSION_DESIRED : 0) |
      RESPONSE_CODES[code],
    questions: [{ name: query.originalName, type: query.question.type as 'A' }],
    answers,
    additionals: query.hasExtension ? [...additionals, extension] : additionals,
  });
}

function decode(bytes: Uint8Array): DecodedPacket | undefined {
  try {
    return dnsPacket.decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  } catch {
    return undefined;
  }
}

/** Whether the header of a reply counts any answers. Undefined if the server has failed or refused. */
export function hasRecords(reply: Uint8Array): boolean | undefined {
  if (isNoSuchName(reply)) return false;
  const isSuccess = ((reply[3] ?? 1) & 0x0f) === 0;
  return isSuccess ? reply.subarray(6, 8).some((byte) => byte > 0) : undefined;
}
