import type { Network, Task } from '@skep/contracts';
import { isTerminal, parseIpv4, parseSubnet } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { AddressBook } from './address-book.ts';
import { NetworkUsers } from './network-users.ts';

/**
 * The address books of the networks, each made when it is asked for: most runs give no address and never pay for one.
 * Without `users` the first one costs a scan of all tasks.
 *
 * An address belongs to a task until it has ended or is removed. A task on a silent node has not ended: its container
 * may well run and keep the address in use.
 */
export class AddressBooks {
  private readonly view: StoreView;
  private users: NetworkUsers | undefined;
  private readonly books = new Map<string, AddressBook>();

  constructor(view: StoreView, users?: NetworkUsers) {
    this.view = view;
    this.users = users;
  }

  /** Undefined when the network has no subnet yet or does not exist. */
  of(networkId: string): AddressBook | undefined {
    const known = this.books.get(networkId);
    if (known !== undefined) return known;
    const network = this.view.get('network', networkId);
    const book = network === undefined ? undefined : emptyBook(network);
    if (book === undefined) return undefined;
    this.fill(book, networkId);
    this.books.set(networkId, book);
    return book;
  }

  private fill(book: AddressBook, networkId: string): void {
    this.users ??= NetworkUsers.fromView(this.view);
    for (const service of this.users.servicesIn(networkId)) {
      const use = { createdAtMs: service.meta.createdAtMs, id: service.id };
      for (const virtualIp of service.endpoint.virtualIps) {
        const parsed = virtualIp.networkId === networkId ? parseIpv4(virtualIp.address) : undefined;
        if (parsed !== undefined) book.hold(parsed, use);
      }
    }
    for (const task of this.users.tasksIn(networkId)) enterTask(book, networkId, task);
  }
}

/** A network's addresses when no task and no service has any; undefined before it has a subnet. */
export function emptyBook(network: Network): AddressBook | undefined {
  const subnet = parseSubnet(network.subnet);
  const gateway = parseIpv4(network.gateway);
  if (subnet === undefined || gateway === undefined) return undefined;
  const book = new AddressBook(subnet, gateway, parseSubnet(network.spec.ipRange ?? '') ?? subnet);
  for (const block of network.addressBlocks) {
    const range = parseSubnet(block.subnet);
    if (range !== undefined) book.holdBlock(range);
  }
  return book;
}

function enterTask(book: AddressBook, networkId: string, task: Task): void {
  const use = { createdAtMs: task.meta.createdAtMs, id: task.id };
  for (const attachment of task.networks) {
    const parsed = attachment.networkId === networkId ? parseIpv4(attachment.address) : undefined;
    if (parsed === undefined) continue;
    if (isTerminal(task.status.state)) book.rest(parsed, use, task.status.appliedAtMs ?? task.status.timestampMs);
    else book.hold(parsed, use);
  }
}
