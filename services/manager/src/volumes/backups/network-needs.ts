// A verification's copy has no network. If its service needs one, a failed start says nothing about the data.
import type { Service } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** How C libraries and common runtimes report a missing network. */
const NETWORK_ERRORS = [
  /name resolution|name or service not known|(translate|resolve) host|no such host|bad address '/i,
  /[Nn]etwork (is )?unreachable|EAI_AGAIN|ENOTFOUND|ENETUNREACH|UnknownHost/,
];
/** The host in a URL, in HOST:PORT, or in a variable such as DB_HOST. */
const HOST = /(?<=\/\/|@|(?:host|hostname|addr|server)=)[\w.-]+(?![^/\s]{0,255}@)|(?<=[=,])[\w.-]+(?=:\d)/gi;

/** What the copy needed and could not reach, as far as the service's spec or the end of the copy's log shows. */
export function findNetworkNeed(view: StoreView, service: Service, log: string): string | undefined {
  const peer = findDependency(view, service) ?? findNamedHost(view, service);
  if (peer !== undefined) return `the service "${peer}"`;
  return NETWORK_ERRORS.some((pattern) => pattern.test(log)) ? 'the network' : undefined;
}

/** A migration has ended when the service starts, but its database is the service's too. */
function findDependency(view: StoreView, service: Service): string | undefined {
  const awaiting = new Set<Service | undefined>([service]);
  for (const one of awaiting) {
    for (const { service: name, condition } of one?.spec.dependsOn?.services ?? []) {
      if (condition !== 'completed') return name;
      awaiting.add(view.byName('service', name));
    }
  }
  return undefined;
}

function findNamedHost(view: StoreView, { id, spec }: Service): string | undefined {
  return spec.task.container.env
    .flatMap((line) => line.match(HOST) ?? [])
    .map((host) => view.byName('service', `${stackOfSpec(spec)}_${host}`) ?? view.byName('service', host))
    .find((peer) => peer !== undefined && peer.id !== id)?.spec.annotations.name;
}
