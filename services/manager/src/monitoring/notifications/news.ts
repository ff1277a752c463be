// What receivers are told although it is no problem.
import { nameSome } from '@skep/base';
import type { Receiver } from '@skep/contracts';
import { latestUpgradeOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { outdatedFollowersOf } from '../../engines/images/followed-tags.ts';
import { nameOf } from '../../state/revision-content.ts';

const NAMED_MAX = 5;

/** A receiver is told each item once. */
export interface NewsItem {
  readonly id: string;
  /** Undefined once it is not worth telling. It is still listed, so that it is not told again if that changes. */
  readonly text: string | undefined;
  /** Set for a scheduled upgrade's success. Receivers that were added later are not told. */
  readonly endedAtMs?: number;
}

export function computeNews(view: StoreView): readonly NewsItem[] {
  const outdated = Map.groupBy(outdatedFollowersOf(view), ({ tag }) => tag);
  const images = view.list('tag').map(({ id: tag, digest }): NewsItem => {
    const names = outdated.get(tag)?.map(({ service }) => nameOf(service));
    return { id: `${tag}@${digest}`, text: names && `NEW IMAGE: ${tag}, for ${nameSome(names, NAMED_MAX)}` };
  });
  const upgrades = view.list('upgrade').flatMap(({ id: stack }) => {
    const latest = latestUpgradeOf(view, stack);
    if (latest?.isScheduled !== true || latest.outcome !== 'succeeded') return [];
    return { id: latest.id, text: `UPGRADED: ${stack}. ${latest.summary}`, endedAtMs: latest.endedAtMs ?? 0 };
  });
  return [...upgrades, ...images];
}

/** The lines that the receiver has yet to be told, and the IDs that it will then have been told. */
export function newsFor(
  { told, imageUpdates, meta }: Receiver,
  news: readonly NewsItem[],
): { readonly lines: readonly string[]; readonly ids: readonly string[] } {
  const known = new Set(told?.items);
  const wanted = news.filter(({ endedAtMs }) =>
    endedAtMs === undefined ? imageUpdates : endedAtMs >= meta.createdAtMs,
  );
  return {
    lines: wanted.flatMap(({ id, text }) => (known.has(id) ? [] : (text ?? []))),
    ids: wanted.filter(({ id, text }) => known.has(id) || text !== undefined).map(({ id }) => id),
  };
}
