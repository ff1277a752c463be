import type { Problem, Receiver, ReportedProblem } from '@skep/contracts';

/** Problems that begin, or end, within this time of the first one share its message. */
const GATHER_MS = 15_000;
/** An effect that appears within this time of the message about its cause gets no message of its own. */
const EFFECT_WINDOW_MS = 10 * 60_000;
/** How long an effect may outlast its cause before it is a problem of its own. */
const EFFECT_GRACE_MS = 2 * 60_000;
/** A problem flaps if it is reported again within FLAP_WINDOW_MS of its end. It then ends after FLAP_QUIET_MS. */
const FLAP_WINDOW_MS = 60 * 60_000;
const FLAP_QUIET_MS = 15 * 60_000;
/** These keep a stored receiver small. Further problems are reported when there is room. */
const CAUSES_MAX = 500;
const EFFECTS_MAX = 1_000;
const TITLE_LENGTH_MAX = 300;

export interface Facts {
  readonly problems: readonly Problem[];
  /** Nodes that have not yet reached a new leader. Their problems neither begin nor end. */
  readonly unknownNodeIds: ReadonlySet<string>;
  readonly nowMs: number;
}

/** Since when this leader has seen each problem present, present without a cause, or gone. It is not stored. */
export type Sightings = Readonly<Record<'present' | 'unexplained' | 'gone', ReadonlyMap<string, number>>>;

export const NO_SIGHTINGS: Sightings = { present: new Map(), unexplained: new Map(), gone: new Map() };

type History = Pick<Receiver, 'periodMs' | 'reported' | 'ended'>;

export interface Report extends Pick<Receiver, 'reported' | 'ended'> {
  /** What to tell the receiver now. Usually both are empty. */
  readonly began: readonly Problem[];
  readonly resolved: readonly ReportedProblem[];
}

export function computeSightings(before: Sightings, { reported }: History, facts: Facts): Sightings {
  const { problems, nowMs } = facts;
  const since = (known: ReadonlyMap<string, number>, items: readonly { id: string }[]): Map<string, number> =>
    new Map(items.map(({ id }) => [id, Math.min(known.get(id) ?? nowMs, nowMs)]));
  const present = since(before.present, problems);
  const unexplained = problems.filter(({ causeId }) => causeId === '');
  const gone = reported.filter(({ id }) => !present.has(id) && !isUndecided(id, facts));
  return { present, unexplained: since(before.unexplained, unexplained), gone: since(before.gone, gone) };
}

/** Decides what a receiver is told now, and what it then knows. */
export function computeReport(history: History, sightings: Sightings, facts: Facts): Report {
  const { nowMs } = facts;
  const resolved = findResolved(history, sightings, facts);
  const kept = keepReported(history.reported, resolved, sightings, facts);
  const { causes, effects } = findNew({ ...history, reported: kept }, sightings, facts);
  const recent = history.ended.filter(({ endedAtMs }) => Math.abs(nowMs - endedAtMs) < FLAP_WINDOW_MS);
  const recentIds = new Set(recent.map(({ id }) => id));
  const entry = { title: '', causeId: '', reportedAtMs: nowMs, isFlapping: false };
  const effectsRoom = EFFECTS_MAX - kept.filter(({ causeId }) => causeId !== '').length;
  const causeIds = new Set(causes.map(({ id }) => id));
  return {
    began: [...causes, ...effects.filter(({ causeId }) => causeIds.has(causeId))],
    resolved,
    reported: [
      ...kept,
      ...causes.map(({ id, title }) => ({
        ...entry,
        id,
        title: title.slice(0, TITLE_LENGTH_MAX),
        isFlapping: recentIds.has(id),
      })),
      ...effects.slice(0, effectsRoom).map(({ id, causeId }) => ({ ...entry, id, causeId })),
    ],
    // Old entries are dropped only together with another change, so that an idle cluster writes nothing.
    ended:
      resolved.length === 0
        ? history.ended
        : [...recent, ...resolved.map(({ id }) => ({ id, endedAtMs: nowMs }))].slice(-CAUSES_MAX),
  };
}

/** A cause has ended when it and its effects have been gone for the delay. */
function findResolved({ reported, periodMs }: History, { gone }: Sightings, { nowMs }: Facts): ReportedProblem[] {
  const byCause = Map.groupBy(reported, ({ causeId }) => causeId);
  const candidates = (byCause.get('') ?? []).flatMap((item) => {
    const goneMs = gone.get(item.id);
    if (goneMs === undefined) return [];
    const effectsGoneMs = (byCause.get(item.id) ?? []).map(({ id }) => gone.get(id) ?? Infinity);
    const endMs = Math.min(Math.max(goneMs, ...effectsGoneMs), goneMs + EFFECT_GRACE_MS);
    return { item, dueMs: endMs + Math.max(periodMs, item.isFlapping ? FLAP_QUIET_MS : 0) };
  });
  return gather(candidates, nowMs);
}

/** Leaves out what has ended, and the effects that their cause no longer explains. */
function keepReported(
  reported: readonly ReportedProblem[],
  resolved: readonly ReportedProblem[],
  { present, unexplained, gone }: Sightings,
  { problems, nowMs }: Facts,
): ReportedProblem[] {
  const resolvedIds = new Set(resolved.map(({ id }) => id));
  const causeIds = new Map(problems.map(({ id, causeId }) => [id, causeId]));
  return reported.filter(({ id, causeId }) => {
    if (causeId === '') return !resolvedIds.has(id);
    if (resolvedIds.has(causeId) || (causeIds.get(id) || causeId) !== causeId) return false;
    return !present.has(causeId) || nowMs - (unexplained.get(id) ?? gone.get(id) ?? nowMs) < EFFECT_GRACE_MS;
  });
}

/** The problems that are due for a message, and the effects that this message or an earlier one covers. */
function findNew(
  { reported, periodMs }: History,
  { present }: Sightings,
  facts: Facts,
): Readonly<Record<'causes' | 'effects', readonly Problem[]>> {
  const { problems, nowMs } = facts;
  const known = new Map(reported.map((entry) => [entry.id, entry]));
  const sinceOf = ({ id }: Problem): number => present.get(id) ?? nowMs;
  const fresh = problems.filter(({ id }) => !known.has(id) && !isUndecided(id, facts));
  const standsAlone = (problem: Problem): boolean => {
    const cause = known.get(problem.causeId);
    if (cause === undefined) return problem.causeId === '';
    return Math.abs(sinceOf(problem) - cause.reportedAtMs) > EFFECT_WINDOW_MS;
  };
  const explained = fresh.filter((problem) => !standsAlone(problem));
  const byCause = Map.groupBy(explained, ({ causeId }) => causeId);
  const candidates = fresh.filter(standsAlone).map((item) => {
    const sinceMs = (byCause.get(item.id) ?? []).reduce((min, one) => Math.min(min, sinceOf(one)), sinceOf(item));
    return { item, dueMs: sinceMs + periodMs };
  });
  const room = CAUSES_MAX - reported.filter(({ causeId }) => causeId === '').length;
  const causes = gather(candidates, nowMs).slice(0, room);
  const causeIds = new Set(causes.map(({ id }) => id));
  return { causes, effects: explained.filter(({ causeId }) => known.has(causeId) || causeIds.has(causeId)) };
}

/** The items that are due, but none while another one is about to join the first. */
function gather<T>(candidates: readonly { readonly item: T; readonly dueMs: number }[], nowMs: number): T[] {
  const firstMs = candidates.reduce((min, { dueMs }) => Math.min(min, dueMs), Infinity);
  if (candidates.some(({ dueMs }) => dueMs > nowMs && dueMs <= firstMs + GATHER_MS)) return [];
  return candidates.filter(({ dueMs }) => dueMs <= nowMs).map(({ item }) => item);
}

function isUndecided(problemId: string, { unknownNodeIds }: Facts): boolean {
  const [subject, subjectId = ''] = problemId.split('/');
  return subject === 'node' && unknownNodeIds.has(subjectId);
}
