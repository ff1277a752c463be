import type { AnyObject, Cluster, Config, ManagerStatus, Node, Secret, Service } from '@skep/contracts';
import type { StoredObject } from '@skep/store';
import { memberOfNode } from './members.ts';
import type { ManagerMember, ReplicatedStore } from './replicated-store.ts';

/** The cluster as callers may see it: without its keys and join tokens. */
export function redactCluster({ proxyKeys: _, removedNodes: __, loneImages: ___, ...cluster }: Cluster): Cluster {
  const autolock = cluster.autolock && { ...cluster.autolock, unlockKey: '', pendingUnlockKey: '' };
  const rotation = cluster.rootCa.rotation && { ...cluster.rootCa.rotation, privateKey: '' };
  return {
    ...cluster,
    ...(autolock && { autolock }),
    rootCa: {
      ...cluster.rootCa,
      ...(rotation && { rotation }),
      privateKey: '',
      joinTokens: { worker: '', manager: '' },
    },
  };
}

/** The same stored service gives the same object, so that callers can cache by identity. */
const REDACTED = new WeakMap<Service, Service>();

/** The service as callers may see it: that it has credentials, and for which registry, but not what they are. */
export function redactService(service: Service): Service {
  if (service.registryCredentials === undefined && service.formerCredentials === undefined) return service;
  const { registryCredentials, formerCredentials: _, ...rest } = service;
  const redacted = REDACTED.get(service) ?? {
    ...rest,
    ...(registryCredentials && { registryCredentials: { ...registryCredentials, registryAuth: '' } }),
  };
  REDACTED.set(service, redacted);
  return redacted;
}

/** A secret as callers may see it, or a config where what it holds would be too much. */
export function withoutData<T extends Secret | Config>(file: T): T {
  return { ...file, spec: { ...file.spec, data: '' } };
}

/** The node with what is not stored but known here: who leads, and whom this manager reaches. */
export function presentNode(node: Node, store: ReplicatedStore): Node {
  const member = memberOfNode(store.members(), node.id);
  if (member !== undefined) return { ...node, manager: managerStatus(member, store) };
  if (node.manager === undefined) return node;
  // Its object still says manager, and the raft configuration does not: it has just left, or has not joined yet.
  return { ...node, manager: { ...node.manager, leader: false, reachability: 'unknown' } };
}

function managerStatus(member: ManagerMember, store: ReplicatedStore): ManagerStatus {
  const { leaderRaftId } = store.leadership();
  return {
    raftId: member.raftId,
    address: member.address,
    leader: leaderRaftId === member.raftId,
    reachability: member.reachable ? 'reachable' : 'unreachable',
  };
}

/** Any object as callers may see it; undefined for a kind that watches do not report. */
export function presentObject(stored: StoredObject, store: ReplicatedStore): AnyObject | undefined {
  switch (stored.kind) {
    case 'cluster':
      return { kind: 'cluster', object: redactCluster(stored.object) };
    case 'node':
      return { kind: 'node', object: presentNode(stored.object, store) };
    case 'service':
      return { kind: 'service', object: redactService(stored.object) };
    case 'secret':
      return { kind: 'secret', object: withoutData(stored.object) };
    case 'config':
      return { kind: 'config', object: withoutData(stored.object) };
    case 'task':
    case 'network':
    case 'volume':
      return stored;
    case 'image':
    case 'container':
    case 'pin':
    case 'user':
    case 'audit':
    case 'session':
    case 'revision':
    case 'certificate':
    case 'receiver':
    case 'maintenance':
    case 'tag':
    case 'upgrade':
      return undefined;
  }
}
