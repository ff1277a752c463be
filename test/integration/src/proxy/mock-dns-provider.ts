// A program: an httpreq server on port 8056, and its zones' name server on port 53. It copies its records to the
// pebble-challtestsrv of the same host. GET lists them. Arguments: the host's IPv4 address, and USER:PASSWORD.
import { createSocket } from 'node:dgram';
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

const TYPES = { a: 1, ns: 2, txt: 16 } as const;
const HEADER_BYTES = 12;

interface TxtRecord {
  readonly fqdn: string;
  readonly value: string;
}

const [address = '', credentials = ''] = process.argv.slice(2);
let records: readonly TxtRecord[] = [];
let edits = Promise.resolve();

const valuesOf = (name: string): string[] => records.filter(({ fqdn }) => fqdn === name).map(({ value }) => value);
const withLength = (text: string): number[] => [text.length, ...Buffer.from(text)];

async function edit(request: IncomingMessage): Promise<void> {
  const { fqdn, value } = (await json(request)) as TxtRecord;
  const tell = (action: string, fields = {}): Promise<unknown> =>
    fetch(`http://127.0.0.1:8055/${action}`, { method: 'POST', body: JSON.stringify({ host: fqdn, ...fields }) });
  records = records.filter((one) => one.fqdn !== fqdn || one.value !== value);
  if (request.url === '/present') {
    records = [...records, { fqdn, value }];
    await tell('set-txt', { value });
    return;
  }
  await tell('clear-txt');
  for (const kept of valuesOf(fqdn)) await tell('set-txt', { value: kept });
}

/** RFC 1035, section 4.1. */
function answer(query: Buffer): Buffer {
  let [name, offset] = ['', HEADER_BYTES];
  for (let length = query.readUInt8(offset); length > 0; length = query.readUInt8(offset)) {
    name += `${query.toString('ascii', offset + 1, offset + 1 + length).toLowerCase()}.`;
    offset += length + 1;
  }
  const type = query.readUInt16BE(offset + 1);
  const dataByType: Readonly<Record<number, number[][]>> = {
    [TYPES.a]: name === 'ns.test.' ? [address.split('.').map(Number)] : [],
    [TYPES.ns]: [['ns', 'test', ''].flatMap(withLength)],
    [TYPES.txt]: valuesOf(name).map(withLength),
  };
  const found = dataByType[type] ?? [];
  const header = [...query.subarray(0, 2), 0x85, 0x80, 0, 1, 0, found.length, 0, 0, 0, 0];
  const answers = found.flatMap((data) => [0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length, ...data]);
  return Buffer.from([...header, ...query.subarray(HEADER_BYTES, offset + 5), ...answers]);
}

const socket = createSocket('udp4', (query, from) => socket.send(answer(query), from.port, from.address));
socket.bind(53, address);
createServer((request, response) => {
  if (request.method === 'GET') response.end(JSON.stringify(records));
  else if (request.headers.authorization !== `Basic ${btoa(credentials)}`) response.writeHead(401).end();
  else edits = edits.then(() => edit(request)).then(() => void response.end());
}).listen(8056, address);
