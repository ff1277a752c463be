// Reads facts from the messages of managers up to 0.3.0, which have no fields for them. The patterns describe what
// those releases send, so they must not change when a message is reworded.
import type { NetworkFinding, PlannedObstacle, PlannedTask } from '@skep/contracts';

export function olderObstacleOf({ reason }: PlannedTask): PlannedObstacle {
  const volume = /^volume "([^"]+)" is on /.exec(reason)?.[1];
  return { text: reason.replace(/^no suitable node \((.*)\)$/, '$1'), ...(volume !== undefined && { volume }) };
}

/** For a finding with the code "manager-unreachable". */
export function olderManagerAddressOf({ message }: NetworkFinding): string | undefined {
  return / (\S+:\d+): /.exec(message)?.[1];
}
