import { parseCsvFields } from './csv.ts';
import { type Parsed, present, problem, value } from './parsed.ts';
import { PORT_MAX, PORTS_MAX } from '@skep/objects';
import type { PortConfig, PortProtocol, ProxyProtocol, PublishMode } from '@skep/contracts';

const PORT_PROTOCOLS: readonly PortProtocol[] = ['tcp', 'udp', 'sctp'];
const PUBLISH_MODES: readonly PublishMode[] = ['ingress', 'host'];

const PROXY_PROTOCOLS: readonly ProxyProtocol[] = ['v1', 'v2'];

const EXPECTED =
  '[[ADDRESS:]PUBLISHED:]TARGET[/tcp|udp|sctp], or published=PORT,target=PORT,protocol=tcp|udp|sctp,' +
  'mode=ingress|host,address=IP|interface=DEVICE,proxy-protocol=v1|v2,name=NAME';

/**
 * A published port in Docker's short or long form. The short form may name ranges of equal length (8000-8003:80-83), so
 * there may be several.
 */
export function parsePorts(text: string): Parsed<readonly PortConfig[]> {
  return text.includes('=') ? parseLong(text) : parseShort(text);
}

/** The fields of a published port that a text names; the others match anything. */
export type PortPattern = Partial<PortConfig> & Pick<PortConfig, 'targetPort'>;

/** Ports in either form, without the defaults of the fields that the text leaves out. */
export function parsePortPatterns(text: string): Parsed<readonly PortPattern[]> {
  const parsed = parsePorts(text);
  if (parsed.kind === 'problem') return parsed;
  const namesProtocol = /\/\w+\s*$|(^|,)"?\s*protocol\s*=/i.test(text);
  const namesMode = /(^|,)"?\s*mode\s*=/i.test(text);
  return value(
    parsed.value.map(({ name, protocol, publishedPort, publishMode, ...named }) => ({
      ...named,
      ...present('name', name || undefined),
      ...present('protocol', namesProtocol ? protocol : undefined),
      ...present('publishedPort', publishedPort || undefined),
      ...present('publishMode', namesMode ? publishMode : undefined),
    })),
  );
}

function parseShort(text: string): Parsed<readonly PortConfig[]> {
  const found = /^(?:(?:(\d+\.\d+\.\d+\.\d+|\[[\da-f:]+\]):)?([\d-]*):)?([\d-]+)(?:\/(\w+))?$/i.exec(text.trim());
  if (found === null) return problem(EXPECTED);
  const [, address, publishedText = '', targetText = '', protocolText = 'tcp'] = found;
  const protocol = PORT_PROTOCOLS.find((known) => known === protocolText.toLowerCase());
  const targets = parseRange(targetText);
  const published = publishedText === '' ? undefined : parseRange(publishedText);
  if (protocol === undefined || targets === undefined) return problem(EXPECTED);
  if (publishedText !== '' && published === undefined) return problem(EXPECTED);
  if (published !== undefined && published.length !== targets.length)
    return problem(`${EXPECTED}, with ranges of equal length`);
  return value(
    targets.map((targetPort, index) => ({
      name: '',
      protocol,
      targetPort,
      publishedPort: published?.[index] ?? 0,
      publishMode: 'ingress',
      ...bindingOf(address),
    })),
  );
}

/** As 0.0.0.0 stands for every address, so does none. An IPv6 address may be in brackets. */
export function bindingOf(address: string | undefined): Pick<PortConfig, 'hostAddress'> {
  if (address === undefined || address === '' || address === '0.0.0.0') return {};
  return { hostAddress: address.replace(/^\[(.*)\]$/, '$1') };
}

/** A port while the fields of its long form are read. */
type PortDraft = { -readonly [Field in keyof PortConfig]: PortConfig[Field] };

function parseLong(text: string): Parsed<readonly PortConfig[]> {
  const port: PortDraft = { name: '', protocol: 'tcp', targetPort: 0, publishedPort: 0, publishMode: 'ingress' };
  const fields = parseCsvFields(text);
  if (fields.kind === 'problem') return fields;
  for (const field of fields.value) {
    const [key = '', ...rest] = field.split('=');
    const given = rest.join('=').trim();
    const isKnown = setField(port, key.trim().toLowerCase(), given);
    if (!isKnown) return problem(EXPECTED);
  }
  return port.targetPort === 0 ? problem(`${EXPECTED}, with a target`) : value([port]);
}

function setField(port: PortDraft, key: string, given: string): boolean {
  const number = parsePortNumber(given);
  const protocol = PORT_PROTOCOLS.find((known) => known === given.toLowerCase());
  const mode = PUBLISH_MODES.find((known) => known === given.toLowerCase());
  const proxyProtocol = PROXY_PROTOCOLS.find((known) => known === given.toLowerCase());
  if (key === 'target' && number !== undefined) port.targetPort = number;
  else if (key === 'published' && number !== undefined) port.publishedPort = number;
  else if (key === 'protocol' && protocol !== undefined) port.protocol = protocol;
  else if (key === 'mode' && mode !== undefined) port.publishMode = mode;
  else if (key === 'proxy-protocol' && proxyProtocol !== undefined) port.proxyProtocol = proxyProtocol;
  else if (given === '') return false;
  else if (key === 'address') Object.assign(port, bindingOf(given));
  else if (key === 'interface') port.hostInterface = given;
  else if (key === 'name') port.name = given;
  else return false;
  return true;
}

function parsePortNumber(text: string): number | undefined {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= PORT_MAX ? port : undefined;
}

/** "80" or "80-83"; undefined when it is neither, or longer than a service may have ports. */
function parseRange(text: string): readonly number[] | undefined {
  const [firstText = '', lastText = firstText, ...rest] = text.split('-');
  const first = parsePortNumber(firstText);
  const last = parsePortNumber(lastText);
  if (first === undefined || last === undefined || rest.length > 0 || last < first) return undefined;
  return last - first < PORTS_MAX ? Array.from({ length: last - first + 1 }, (_, index) => first + index) : undefined;
}

/** As Docker's tables show it: *:8080->80/tcp. Ports not yet given to a service show no number. */
export function formatPort(port: PortConfig): string {
  const address = port.hostAddress?.includes(':') === true ? `[${port.hostAddress}]` : port.hostAddress;
  const where = address ?? port.hostInterface ?? '*';
  const published = port.publishedPort === 0 ? '' : port.publishedPort;
  return `${where}:${published}->${port.targetPort}/${port.protocol ?? 'tcp'}`;
}
