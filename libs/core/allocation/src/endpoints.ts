import { compareText } from '@skep/base';
import type { Endpoint, Service, VirtualIp } from '@skep/contracts';
import {
  containsAddress,
  deepEqual,
  formatIpv4,
  isTerminal,
  parseIpv4,
  parseSubnet,
  resolveEndpointMode,
} from '@skep/objects';
import { type Change, type Precondition, type StoreView, updateOf, versionOf } from '@skep/store';
import type { AddressBooks } from './address-books.ts';
import { desiredAttachments } from './attachments.ts';
import { ipv6Beside } from './ipv6-subnets.ts';
import type { NetworkUsers } from './network-users.ts';
import type { AllocationOutcome } from './outcome.ts';
import { PublishedPorts } from './published-ports.ts';

export interface EndpointAllocations {
  readonly changes: readonly Change[];
  /** There is one for every service in the store. */
  readonly outcomes: Pick<ReadonlyMap<string, AllocationOutcome>, 'get'>;
}

/**
 * Gives each service its published ports and a virtual address in each of its networks. What a service has it keeps
 * for as long as it is asked for, through updates and roll-backs.
 */
export function computeEndpoints(
  view: StoreView,
  books: AddressBooks,
  networks: ReadonlyMap<string, AllocationOutcome>,
  now: number,
  users?: NetworkUsers,
): EndpointAllocations {
  const services = users?.servicesToCheck(view) ?? view.list('service');
  const publishedPorts = new PublishedPorts(users?.publishingServices(view) ?? services, view.list('container'));
  const outcomes = new Map<string, AllocationOutcome>();
  const changes: Change[] = [];
  const byAge = [...services].sort((a, b) => a.meta.createdAtMs - b.meta.createdAtMs || compareText(a.id, b.id));
  for (const service of byAge) {
    const { ports, problems } = publishedPorts.resolve(service);
    const addresses = computeVirtualIps(view, service, { books, networks, now });
    const endpoint: Endpoint = { ports, virtualIps: addresses.virtualIps };
    if (!deepEqual(endpoint, service.endpoint)) {
      outcomes.set(service.id, { kind: 'changed' });
      changes.push(updateOf('service', { ...service, endpoint }, addresses.preconditions));
      continue;
    }
    const reason = problems[0]?.reason ?? addresses.blockedBy;
    outcomes.set(service.id, reason === undefined ? READY : { kind: 'blocked', reason });
    if (reason === undefined && hasAll(view, service)) users?.settle(service.id);
  }
  // What was not looked at has all it wants.
  const outcomeOf = (id: string): AllocationOutcome | undefined =>
    outcomes.get(id) ?? (view.get('service', id) === undefined ? undefined : READY);
  return { changes, outcomes: { get: outcomeOf } };
}

const READY: AllocationOutcome = { kind: 'ready' };

/** Whether it has an address in each network it is to be in, and in no other. */
function hasAll(view: StoreView, { spec, endpoint }: Service): boolean {
  if (resolveEndpointMode(spec) === 'dnsrr') return true;
  return endpoint.virtualIps.length === desiredAttachments(spec.task, view.cluster()).length;
}

interface VirtualIpContext {
  readonly books: AddressBooks;
  readonly networks: ReadonlyMap<string, AllocationOutcome>;
  readonly now: number;
}

interface VirtualIpAllocation {
  readonly virtualIps: readonly VirtualIp[];
  readonly preconditions: readonly Precondition[];
  readonly blockedBy?: string;
}

function computeVirtualIps(view: StoreView, service: Service, context: VirtualIpContext): VirtualIpAllocation {
  if (resolveEndpointMode(service.spec) === 'dnsrr') return { virtualIps: [], preconditions: [] };
  const wanted = desiredAttachments(service.spec.task, view.cluster()).map((config) => config.target);
  const virtualIps: VirtualIp[] = [];
  const preconditions: Precondition[] = [];
  let blockedBy: string | undefined;
  for (const networkId of wanted) {
    const network = view.get('network', networkId);
    const subnet = parseSubnet(network?.subnet ?? '');
    if (network === undefined || subnet === undefined) continue;
    const kept = service.endpoint.virtualIps.find((virtualIp) => virtualIp.networkId === networkId);
    if (kept !== undefined && containsAddress(subnet, parseIpv4(kept.address) ?? -1)) {
      virtualIps.push(kept);
      continue;
    }
    // The network's own outcome holds the tasks back; the service just has no address there yet.
    if (context.networks.get(networkId)?.kind !== 'ready') continue;
    const address = context.books.of(networkId)?.take(context.now);
    if (address === undefined) {
      blockedBy = `network "${network.spec.annotations.name}" has no free address for the service`;
      continue;
    }
    const text = formatIpv4(address);
    const ipv6Address = ipv6Beside(network, text);
    virtualIps.push({ networkId, address: text, ...(ipv6Address === undefined ? {} : { ipv6Address }) });
    preconditions.push(versionOf('network', network));
  }
  virtualIps.push(...stillUsed(view, service, wanted));
  return blockedBy === undefined ? { virtualIps, preconditions } : { virtualIps, preconditions, blockedBy };
}

/** Virtual addresses in networks that the spec has left, but in which tasks of an older spec still are. */
function stillUsed(view: StoreView, service: Service, wanted: readonly string[]): VirtualIp[] {
  const left = service.endpoint.virtualIps.filter((virtualIp) => !wanted.includes(virtualIp.networkId));
  if (left.length === 0) return [];
  const tasks = view.tasksOfService(service.id).filter((task) => !isTerminal(task.status.state));
  return left.filter(({ networkId }) =>
    tasks.some((task) => task.networks.some((attachment) => attachment.networkId === networkId)),
  );
}
