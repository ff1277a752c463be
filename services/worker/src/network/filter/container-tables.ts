import { createHash } from 'node:crypto';
import type { Balancing, NetworkState } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import type { FilterTable, FilterTableChange } from '@skep/ports';
import { type AddressFamily, IPV4, IPV6 } from '../model/address-family.ts';
import { VIRTUAL_ADDRESS_TABLE } from '../model/data-plane-names.ts';
import { type LocalContainer, networksOf } from '../model/local-containers.ts';
import { expectContents, renderVipChange, renderVipTable, type VirtualAddress } from './render-vip-table.ts';
import { renderResolverRedirect, resolverPathOf } from './resolver-redirect.ts';

/** The virtual addresses that a container knows. Containers on the same networks share them. */
interface AddressBook {
  readonly family: AddressFamily;
  /** Entries that are unchanged since the previous state keep their object identity. */
  readonly byAddress: ReadonlyMap<string, VirtualAddress>;
  readonly digest: string;
}

/**
 * A container's table for one address family. Its text is rendered lazily: a thousand services in fifty containers make
 * 15 MB, while a change of one endpoint needs only a line per container.
 */
export class VipTable implements FilterTable {
  readonly family: FilterTable['family'];
  readonly name = VIRTUAL_ADDRESS_TABLE;
  readonly revision: string;
  /** The chains for 127.0.0.11, if any. `changeFrom` does not cover them. */
  readonly redirect: string;
  private readonly book: AddressBook;
  private readonly asker: string;

  constructor(book: AddressBook, asker: string, redirect: string) {
    this.family = book.family.name;
    this.book = book;
    this.asker = asker;
    this.redirect = redirect;
    this.revision = `${asker} ${book.digest} ${redirect}`;
  }

  get body(): string {
    return renderVipTable([...this.book.byAddress.values()], this.asker, this.book.family) + this.redirect;
  }

  /** How nft is expected to list the parts of the table that updates touch. */
  get expectedContents(): ReadonlyMap<string, string> {
    return expectContents([...this.book.byAddress.values()], this.asker, this.book.family);
  }

  /** The incremental change from the same container's previous table to this one. */
  changeFrom(before: VipTable): FilterTableChange {
    const commands = renderVipChange(before.book.byAddress, this.book.byAddress, this.asker, this.book.family);
    return { from: before, to: this, commands };
  }
}

/** Builds the containers' tables for successive states, sharing work between containers and states. */
export class ContainerTables {
  private state: NetworkState | undefined;
  /** Keyed by the set of networks that a container is on. */
  private books = new Map<string, readonly AddressBook[]>();
  private booksBefore: ReadonlyMap<string, readonly AddressBook[]> = new Map();

  /** A container's tables. They cover only its own networks' services, and IPv6 only if one of those has it. */
  tablesFor(
    container: LocalContainer,
    state: NetworkState,
    { ranges, redirects }: { readonly ranges: ReservedRanges; readonly redirects: boolean },
  ): VipTable[] {
    if (state !== this.state) {
      this.booksBefore = this.books;
      this.books = new Map();
      this.state = state;
    }
    const networks = networksOf(container, state.networks);
    const key = networks.map((network) => network.networkId).join();
    let books = this.books.get(key);
    if (books === undefined) {
      books = booksOf(networks, this.booksBefore.get(key) ?? []);
      this.books.set(key, books);
    }
    const path = redirects ? resolverPathOf(container, state, ranges) : undefined;
    const redirect = path === undefined ? '' : renderResolverRedirect(path);
    return books.map((book) => new VipTable(book, container.taskId, book.family === IPV4 ? redirect : ''));
  }
}

function booksOf(networks: NetworkState['networks'], before: readonly AddressBook[]): AddressBook[] {
  const services = networks.flatMap((network) => network.services).filter((service) => service.mode === 'vip');
  const ipv4 = services.flatMap((service) => virtualAddress(service, service.balancing));
  const book = toBook(ipv4, IPV4, before[0]);
  if (networks.every((network) => network.ipv6 === undefined)) return [book];
  const ipv6 = services.flatMap(({ ipv6: spread, balancing }) => (spread ? virtualAddress(spread, balancing) : []));
  return [book, toBook(ipv6, IPV6, before[1])];
}

function toBook(addresses: readonly VirtualAddress[], family: AddressFamily, before?: AddressBook): AddressBook {
  const hash = createHash('sha256');
  const byAddress = new Map<string, VirtualAddress>();
  for (const virtual of addresses) {
    const text = JSON.stringify(virtual);
    hash.update(text);
    const known = before?.byAddress.get(virtual.address);
    byAddress.set(virtual.address, known !== undefined && JSON.stringify(known) === text ? known : virtual);
  }
  return { family, byAddress, digest: hash.digest('hex') };
}

/** The weights follow the order of the replicas, and so apply to both address families. */
function virtualAddress(
  spread: { readonly virtualIp: string; readonly backends: readonly string[] },
  balancing: Balancing | undefined,
): VirtualAddress[] {
  if (spread.virtualIp === '') return [];
  const { virtualIp: address, backends } = spread;
  return [{ address, backends, ...(balancing === undefined ? {} : { balancing }) }];
}
