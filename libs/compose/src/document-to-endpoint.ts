import type { DocumentTrace } from './document-path.ts';
import { type Parsed, present, problem, value } from './values/parsed.ts';
import { bindingOf, parsePorts } from './values/port.ts';
import type { PortDocument, ServiceDocument } from './service-document.ts';
import type { EndpointSpec, PortConfig } from '@skep/contracts';
import { isIpv4, PORT_MAX } from '@skep/objects';

/** How a service is reached; undefined when the document says nothing of it. */
export function toEndpoint(
  { deploy = {}, ports = [] }: ServiceDocument,
  trace: DocumentTrace,
): EndpointSpec | undefined {
  const options = {
    ...present('mode', deploy.endpoint_mode),
    ...present('sessionAffinity', deploy.session_affinity),
    ...present('weightLabel', deploy.weight_label),
    ...present('canaryPercent', deploy.canary_percent),
  };
  if (Object.keys(options).length === 0 && ports.length === 0) return undefined;
  return { ...options, ports: toPorts(ports, trace) };
}

function toPorts(ports: readonly (PortDocument | string | number)[], trace: DocumentTrace): readonly PortConfig[] {
  const configs: PortConfig[] = [];
  ports.forEach((given, index) => {
    const path = ['ports', index];
    const parsed =
      typeof given === 'object'
        ? trace.accept([...path, 'published'], given.published ?? '', toLongPort(given), [])
        : trace.accept(path, given, parsePorts(String(given)), []);
    for (const port of parsed) {
      const specPath = `endpoint.ports[${configs.length}]`;
      trace.setOrigin(specPath, path);
      if (typeof given === 'object') {
        trace.setOrigin(`${specPath}.targetPort`, [...path, 'target']);
        trace.setOrigin(`${specPath}.publishedPort`, [...path, 'published']);
        if (given.host_ip !== undefined) trace.setOrigin(`${specPath}.hostAddress`, [...path, 'host_ip']);
        if (given.interface !== undefined) trace.setOrigin(`${specPath}.hostInterface`, [...path, 'interface']);
      }
      configs.push(port);
    }
  });
  return configs;
}

function toLongPort(given: PortDocument): Parsed<readonly PortConfig[]> {
  const [, address, text = '0'] = /^(?:([\d.]+):)?(\d+)$/.exec(String(given.published ?? 0)) ?? [
    undefined,
    undefined,
    '',
  ];
  const publishedPort = Number(text === '' ? Number.NaN : text);
  const isAddressOk = address === undefined || (isIpv4(address) && given.host_ip === undefined);
  if (!Number.isInteger(publishedPort) || !isAddressOk) {
    return problem(`a port from 1 to ${PORT_MAX}, or ADDRESS:PORT if host_ip is not set`);
  }
  return value([
    {
      name: given.name ?? '',
      ...present('protocol', given.protocol),
      targetPort: given.target,
      publishedPort,
      ...present('publishMode', given.mode),
      ...bindingOf(address ?? given.host_ip),
      ...present('hostInterface', given.interface),
      ...present('proxyProtocol', given.proxy_protocol),
    },
  ]);
}
