// What an upgrade installs, and whether its stack is ready for that.
import { nameSome } from '@skep/base';
import type { ImageChange, Service, ServiceSpec, UpgradeStackRequest } from '@skep/contracts';
import { emptyPlacement, upgradePolicyOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { type Follower, followersOf, freshnessOf, whyHeld } from '../../engines/images/followed-tags.ts';
import { nameOf, stayingServices } from '../../state/revision-content.ts';
import { recordPresent } from '../revisions/present-state.ts';
import { inDependencyOrder } from '../revisions/restore-steps.ts';
import type { RevisionHistory } from '../revisions/revision-history.ts';

const NAMED_MAX = 5;

export interface UpgradeChoice {
  /** The image changes, still without platforms. Each comes after those of the services that it depends on. */
  readonly changes: readonly ImageChange[];
  /** About the services that stay as they are although they may have a newer image. */
  readonly warnings: readonly string[];
  /** Why the check of a tag has failed, if one has. */
  readonly unanswered: string | undefined;
}

type Request = Pick<UpgradeStackRequest, 'stack' | 'services'>;

/** The services whose tags an upgrade looks at, and those of them that were named. Throws RpcError for a bad name. */
export function findCandidates(
  view: StoreView,
  { stack, services }: Request,
  isScheduled: boolean,
): { readonly candidates: readonly Follower[]; readonly named: readonly Follower[] } {
  const all = stayingServices(view, stack);
  if (all.length === 0) {
    throw new RpcError('not-found', `Stack "${stack}" was not found. List stacks with "swarmctl stack ls".`);
  }
  const followers = followersOf(view, inDependencyOrder(all));
  const named = services.map((name) => {
    const service = all.find((one) => nameOf(one) === name) ?? all.find((one) => nameOf(one) === `${stack}_${name}`);
    const follower = followers.find((one) => one.service === service);
    if (follower !== undefined) return follower;
    throw service === undefined
      ? new RpcError('not-found', `Stack "${stack}" has no service "${name}". See "swarmctl stack services ${stack}".`)
      : new RpcError(
          'failed-precondition',
          `The image of ${nameOf(service)} was built, pushed or named by its digest. Deploy a new one instead.`,
        );
  });
  const isMeant = ({ tag, service }: Follower): boolean =>
    isScheduled
      ? upgradePolicyOf(service.spec) !== undefined
      : named.length === 0 || named.some((one) => one.tag === tag);
  return { candidates: followers.filter(isMeant), named };
}

/** Call it when the candidates' tags have just been checked. */
export function chooseUpgrades(view: StoreView, request: Request, isScheduled: boolean): UpgradeChoice {
  const { candidates, named } = findCandidates(view, request, isScheduled);
  const [changes, warnings]: [ImageChange[], string[]] = [[], []];
  let unanswered: string | undefined;
  for (const follower of candidates) {
    const { service, tag, digest } = follower;
    const found = freshnessOf(view, follower);
    const error = digest === '' ? '' : view.get('tag', tag)?.error;
    // To name a service is to insist on its tag's image.
    const fellows = named.length === 0 ? candidates : [];
    const held =
      found.kind === 'outdated' && !named.includes(follower) ? whyHeld(follower, found.image, fellows) : undefined;
    const reason = error || (found.kind === 'unknown' ? found.reason : held);
    const warning = `service ${nameOf(service)}: ${tag} stays as it is. ${reason}`;
    if (error) unanswered ??= error;
    if (reason === undefined && found.kind === 'outdated') {
      changes.push({ service: nameOf(service), before: `${tag}@${digest}`, after: found.image, platforms: [] });
    } else if (reason !== undefined) {
      const command = `swarmctl stack upgrade --service ${nameOf(service)} ${request.stack}`;
      warnings.push(reason === held ? `${warning} To install it anyway, run "${command}".` : warning);
    }
  }
  return { changes, warnings, unanswered };
}

export function upgradedSpecOf({ spec }: Service, { after: image, platforms }: ImageChange): ServiceSpec {
  const { container, placement = emptyPlacement() } = spec.task;
  const task = { ...spec.task, container: { ...container, image }, placement: { ...placement, platforms } };
  return { ...spec, task };
}

/**
 * Brings the history up to date, and says why the stack is no base for an upgrade. Otherwise an old fault would be
 * blamed on the new images, and their backup might have the damage of a failed release.
 */
export function whyUnfit(history: RevisionHistory, hasErrors: boolean): string | undefined {
  const { stack, services } = history;
  const healthy = recordPresent(history, hasErrors);
  const unhealthy = services.filter((one) => !healthy.includes(one)).map(nameOf);
  const remedy = `Only a stack that works is upgraded. Run "swarmctl status", or "swarmctl stack history ${stack}".`;
  if (hasErrors) return `A route of stack "${stack}" answers with errors. ${remedy}`;
  if (unhealthy.length > 0) return `These services have not converged: ${nameSome(unhealthy, NAMED_MAX)}. ${remedy}`;
  if (history.newest !== undefined && history.lastGood() === history.newest) return undefined;
  return `The running revision of stack "${stack}" has not succeeded, or is too large to return to. ${remedy}`;
}
