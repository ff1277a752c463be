import {
  type EngineAnswerKind,
  hasRole,
  isInScope,
  type Principal,
  redactEngineAnswer,
  stackOfContainer,
  volumeNameDenial,
  volumeScopeDenial,
} from '@skep/access';
import type { ContainerSummary, EngineEvent } from '@skep/docker-api';
import { STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { VolumeList } from '../../engine-operations/volumes/volume-scan.ts';

/** An answer without what a caller who is not an admin may not see. Applying it twice changes nothing more. */
export type ResponseFilter = (answer: never, principal: Principal, view: StoreView) => unknown;

export const RESPONSE_FILTERS = {
  /** Whoever passes the role and the scope may see the whole answer. */
  'nothing-to-hide': undefined,
  /** The answer is made from those of RPCs, which their own rows filter. */
  rpc: undefined,
  container: redactedForViewers('container'),
  processes: redactedForViewers('top'),
  image: redactedForViewers('image'),
  history: redactedForViewers('history'),
  volume: redactedForViewers('volume'),
  'disk-usage': redactedForViewers('diskUsage'),
  info: (info: object) => redactEngineAnswer('info', info),
  containers: (entries: readonly ContainerSummary[], principal, view) =>
    entries.filter(({ Names, Labels }) => {
      // The other names are those of links.
      const name = Names?.find((one) => one.lastIndexOf('/') === 0) ?? '';
      return isInScope(principal, stackOfContainer(view, name, Labels));
    }),
  volumes: (list: VolumeList, principal, view) => ({
    ...list,
    Volumes: list.Volumes?.filter((volume) => volumeScopeDenial(view, principal, volume) === undefined).map((volume) =>
      redactedForViewers('volume')(volume, principal),
    ),
  }),
  /** Everyone sees a shared network, but a user with stacks does not see the containers on it. */
  network: (network: { readonly Labels: Readonly<Record<string, string>>; readonly Containers: unknown }, principal) =>
    !network.Containers || isInScope(principal, network.Labels[STACK_LABEL]) ? network : { ...network, Containers: {} },
  /** For each of the engines' events. Undefined for one of another stack. */
  event: (event: EngineEvent, principal, view) =>
    principal.stacks.length === 0 || seesEvent(view, principal, event)
      ? redactedForViewers('event')(event, principal)
      : undefined,
} satisfies Record<string, ResponseFilter | undefined>;

function redactedForViewers(kind: EngineAnswerKind): (answer: unknown, principal: Principal) => unknown {
  return (answer, principal) => (hasRole(principal, 'operator') ? answer : redactEngineAnswer(kind, answer));
}

function seesEvent(view: StoreView, principal: Principal, { Type = '', Actor }: EngineEvent): boolean {
  const [id, attributes] = [Actor?.ID ?? '', Actor?.Attributes ?? {}];
  switch (Type) {
    case 'container':
      return isInScope(principal, stackOfContainer(view, attributes['name'] ?? '', attributes));
    case 'volume':
      return volumeNameDenial(view, principal, id) === undefined;
    case 'network':
      return isInScope(principal, view.get('network', id)?.spec.annotations.labels[STACK_LABEL]);
    default:
      return Type === 'image';
  }
}
