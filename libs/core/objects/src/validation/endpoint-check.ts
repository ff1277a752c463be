import type { EndpointSpec, ServiceSpec } from '@skep/contracts';
import { type ResolvedPort, resolveEndpointMode, resolvePort } from '../specs/defaults.ts';
import { isIpv4, isIpv6 } from '../ip/network-address.ts';
import type { ProblemList } from './spec-problem.ts';

export const PORT_MAX = 65_535;
/** More published ports for one service are better served by host networking; the data plane has one rule for each. */
export const PORTS_MAX = 1_000;

/** As Linux takes it: at most 15 bytes; the rest of what it would take has no place in a rule. */
const INTERFACE_NAME = /^[A-Za-z0-9_][A-Za-z0-9_.@-]{0,14}$/;

/** Everything that is wrong with how a service is to be reached. */
export function checkEndpoint(list: ProblemList, spec: ServiceSpec, endpoint: EndpointSpec): void {
  list.check(endpoint.ports.length <= PORTS_MAX, 'endpoint.ports', endpoint.ports.length, `at most ${PORTS_MAX} ports`);
  const published = new Set<string>();
  const isRoundRobin = resolveEndpointMode(spec) === 'dnsrr';
  endpoint.ports.map(resolvePort).forEach((port, index) => {
    const path = `endpoint.ports[${index}]`;
    list.integer(`${path}.targetPort`, port.targetPort, { low: 1, high: PORT_MAX });
    list.integer(`${path}.publishedPort`, port.publishedPort, { low: 0, high: PORT_MAX });
    const key = `${port.publishedPort}/${port.protocol}`;
    // The routing mesh takes an ingress port on every node, so it also meets a host port of the same service.
    list.check(!published.has(key), `${path}.publishedPort`, key, 'each published port and protocol only once');
    if (port.publishedPort !== 0) published.add(key);
    if (isRoundRobin && port.publishMode === 'ingress') {
      list.add(`${path}.publishMode`, 'ingress', 'host, because endpoint mode dnsrr has no virtual IP to load-balance');
    }
    checkBinding(list, path, port);
  });
  checkBalancing(list, endpoint, isRoundRobin);
}

function checkBinding(list: ProblemList, path: string, port: ResolvedPort): void {
  const { hostAddress, hostInterface, proxyProtocol } = port;
  if (hostAddress !== undefined && isIpv6(hostAddress)) {
    // Loopback, link-local and multicast addresses are none that a replica could answer on from its node's bridge.
    const isOne = !/^(::1?$|fe[89ab]|ff)/i.test(hostAddress);
    list.check(isOne, `${path}.hostAddress`, hostAddress, 'one global IPv6 address of a node');
  } else if (hostAddress !== undefined) {
    const isOne = isIpv4(hostAddress) && hostAddress !== '0.0.0.0' && hostAddress !== '255.255.255.255';
    list.check(isOne, `${path}.hostAddress`, hostAddress, 'one address of a node, such as 10.0.0.5');
  }
  if (hostInterface !== undefined) {
    const isName = INTERFACE_NAME.test(hostInterface);
    list.check(isName, `${path}.hostInterface`, hostInterface, 'the name of a network interface, such as eth0');
  }
  if (hostAddress !== undefined && hostInterface !== undefined) {
    list.add(`${path}.hostInterface`, hostInterface, 'an address or an interface, not both');
  }
  if (proxyProtocol !== undefined && (port.protocol !== 'tcp' || port.publishMode !== 'ingress')) {
    const given = `${port.protocol} in mode ${port.publishMode}`;
    list.add(
      `${path}.proxyProtocol`,
      given,
      'a tcp port in mode ingress, because only those support the PROXY protocol',
    );
  }
}

function checkBalancing(list: ProblemList, endpoint: EndpointSpec, isRoundRobin: boolean): void {
  const { sessionAffinity, weightLabel, canaryPercent } = endpoint;
  const wanted = 'endpoint mode vip, because with dnsrr the client chooses the task';
  if (isRoundRobin && sessionAffinity === 'client-address') {
    list.add('endpoint.sessionAffinity', sessionAffinity, wanted);
  }
  if (weightLabel !== undefined) {
    list.check(/^[^\s=]{1,128}$/.test(weightLabel), 'endpoint.weightLabel', weightLabel, 'the name of a node label');
    if (isRoundRobin) list.add('endpoint.weightLabel', weightLabel, wanted);
  }
  if (canaryPercent !== undefined) {
    list.integer('endpoint.canaryPercent', canaryPercent, { low: 1, high: 99 });
    if (isRoundRobin) list.add('endpoint.canaryPercent', canaryPercent, wanted);
  }
}
