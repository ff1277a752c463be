import { quorumSize, type RaftId } from '@skep/raft';
import type { ManagerMember } from '../../state/replicated-store.ts';

/**
 * What it means for the cluster that a manager goes without having been demoted: it still counts as one, so the
 * majority stays as large as it was. For an operator who is about to do that.
 */
export function describeLossOfManager(members: readonly ManagerMember[], raftId: RaftId): string {
  const voters = members.filter(({ voter }) => voter);
  const others = voters.filter((member) => member.raftId !== raftId);
  if (others.length === voters.length) return 'it is a manager that is not a voter yet';
  if (others.length === 0) {
    return "it is the only manager, so all of the cluster's services, networks and tokens would be lost";
  }
  const answering = others.filter(({ reachable }) => reachable).length;
  const quorum = quorumSize(voters.length);
  const place = `it is one of ${voters.length} managers, and ${answering} of the others are reachable`;
  if (answering < quorum) {
    return `${place}: without it there is no quorum of ${quorum}, and the cluster cannot be changed`;
  }
  const spare = answering - quorum;
  const rest =
    spare === 0
      ? 'loses its quorum if one more manager fails'
      : `tolerates ${spare} more failure${spare === 1 ? '' : 's'}`;
  return `${place}: the cluster keeps working without it, but ${rest}`;
}
