import {
  type EngineAnswerKind,
  hasRole,
  isInScope,
  type Principal,
  redactEngineAnswer,
  stackOfContainer,
  volumeNameDenial,
} from '@skep/access';
import type { Network } from '@skep/contracts';
import type { ContainerSummary, EngineEvent } from '@skep/docker-api';
import { STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** An engine's answer, without the values that a viewer may not see. */
export function visibleAnswer<T>(principal: Principal, kind: EngineAnswerKind, answer: T): T {
  return hasRole(principal, 'operator') ? answer : redactEngineAnswer(kind, answer);
}

export function seesContainer(view: StoreView, principal: Principal, { Names, Labels }: ContainerSummary): boolean {
  // The other names are those of links.
  const name = Names?.find((one) => one.lastIndexOf('/') === 0) ?? '';
  return isInScope(principal, stackOfContainer(view, name, Labels));
}

/** Whether the caller may learn which containers are on a network. Undefined stands for an engine's own network. */
export function seesMembers(principal: Principal, network: Network | undefined): boolean {
  return isInScope(principal, network?.spec.annotations.labels[STACK_LABEL]);
}

/** Undefined for an event of another stack. */
export function visibleEvent(view: StoreView, principal: Principal, event: EngineEvent): EngineEvent | undefined {
  return principal.stacks.length === 0 || seesEvent(view, principal, event)
    ? visibleAnswer(principal, 'event', event)
    : undefined;
}

function seesEvent(view: StoreView, principal: Principal, { Type = '', Actor }: EngineEvent): boolean {
  const [id, attributes] = [Actor?.ID ?? '', Actor?.Attributes ?? {}];
  switch (Type) {
    case 'container':
      return isInScope(principal, stackOfContainer(view, attributes['name'] ?? '', attributes));
    case 'volume':
      return volumeNameDenial(view, principal, id) === undefined;
    case 'network':
      return seesMembers(principal, view.get('network', id));
    default:
      return Type === 'image';
  }
}
