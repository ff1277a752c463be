import type { DocumentPath } from '../document-path.ts';
import type { PortDocument } from '../service-document.ts';
import { present } from '../values/parsed.ts';
import { parsePorts } from '../values/port.ts';
import type { Report } from './stack-report.ts';

type GivenPort = PortDocument | string | number;

/** One long form for each port. */
export function normalisePorts(ports: readonly GivenPort[], report: Report): readonly PortDocument[] {
  return report.flatMap(['ports'], ports, (given, path) =>
    typeof given === 'object' ? [fromLong(given, path, report)] : fromShort(String(given), path, report),
  );
}

function fromLong({ published, ...port }: PortDocument, path: DocumentPath, report: Report): PortDocument {
  const text = String(published ?? '').trim();
  const first = /^(\d+)-\d+$/.exec(text)?.[1];
  if (first !== undefined) warnOfRange([...path, 'published'], first, report);
  return { mode: 'ingress', protocol: 'tcp', ...port, ...present('published', first ?? (text || undefined)) };
}

function fromShort(given: string, path: DocumentPath, report: Report): readonly PortDocument[] {
  // Port 0 asks for any free port.
  let text = given.trim().replace(/(^|:)0:(?=[\d-]+(\/\w+)?$)/, '$1:');
  const [, before, first, after] = /^((?:.*:)?)(\d+)-\d+(:\d+(?:\/\w+)?)$/.exec(text) ?? [];
  if (first !== undefined) {
    warnOfRange(path, first, report);
    text = `${before}${first}${after}`;
  }
  // The parser leaves out the address that stands for all addresses.
  const anyAddress = text.startsWith('0.0.0.0:') ? '0.0.0.0' : undefined;
  return (report.accept(path, given, parsePorts(text)) ?? []).map((port) => ({
    ...present('name', port.name || undefined),
    ...present('mode', port.publishMode),
    ...present('host_ip', port.hostAddress ?? anyAddress),
    target: port.targetPort,
    ...present('published', port.publishedPort === 0 ? undefined : String(port.publishedPort)),
    ...present('protocol', port.protocol),
    ...present('interface', port.hostInterface),
    ...present('proxy_protocol', port.proxyProtocol),
  }));
}

function warnOfRange(path: DocumentPath, first: string, report: Report): void {
  report.warn(path, `publishes only port ${first}. The cluster does not choose a port from a range.`);
}
