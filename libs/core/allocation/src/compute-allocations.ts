import type { Change, StoreView } from '@skep/store';
import { computeAddressBlocks } from './address-blocks.ts';
import { AddressBooks } from './address-books.ts';
import { computeEndpoints } from './endpoints.ts';
import { computeMeshIndexes } from './mesh-index.ts';
import type { NetworkUsers } from './network-users.ts';
import { computeNetworks } from './networks.ts';
import { computeTaskAddresses } from './task-addresses.ts';

/**
 * Everything that objects in the store still lack: subnets and VXLAN identifiers for networks, mesh indexes for nodes,
 * ports and virtual addresses for services, addresses for tasks.
 *
 * Each change stands for itself and touches one object; nothing in the plan builds on another change of the same plan.
 * What a change frees is given out by a later run only.
 *
 * Contract: uniqueness across objects can't be said in version preconditions, so there is one allocator (on the
 * leader), and it computes again only once the outcome of every change of its last plan is known. `users` are kept up
 * by its caller; without them they are made from the view, at the cost of a scan of all tasks.
 */
export function computeAllocations(view: StoreView, now: number, users?: NetworkUsers): readonly Change[] {
  const books = new AddressBooks(view, users);
  const subnets = computeNetworks(view);
  const networks = computeAddressBlocks(view, books, subnets.outcomes);
  const endpoints = computeEndpoints(view, books, networks.outcomes, now, users);
  const context = { view, books, networks: networks.outcomes, services: endpoints.outcomes, now };
  const tasks = computeTaskAddresses(context, users);
  return [...computeMeshIndexes(view), ...subnets.changes, ...networks.changes, ...endpoints.changes, ...tasks];
}
