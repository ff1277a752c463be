// The steps of each kind of operation, and what may happen to it in each.
import type { VolumeOperation } from '@skep/contracts';

export type OperationKind = VolumeOperation['kind'] | 'verification';

export interface PhaseRules {
  /** The nodes without which it cannot continue. */
  readonly needs: readonly ('sourceNodeId' | 'targetNodeId')[];
  /**
   * - open: the volume is untouched, so the operation can fail or be cancelled.
   * - binding: data is being swapped. It cannot be cancelled, and waits for a node whose pinned copy is half replaced.
   * - done: the data is as requested. Whatever happens now, the operation has succeeded.
   */
  readonly stage: 'open' | 'binding' | 'done';
  /** It fails after so long without progress. */
  readonly silenceMsMax?: number;
}

const MINUTE_MS = 60_000;
/** How long work waits for a node that is away. It covers a stall of a minute, and the node's way back. */
export const NODE_AWAY_MS_MAX = 2 * MINUTE_MS;
const ON_SOURCE: PhaseRules = { needs: ['sourceNodeId'], stage: 'open' };
const ON_TARGET: PhaseRules = { needs: ['targetNodeId'], stage: 'open' };
const ON_BOTH: PhaseRules = { needs: ['sourceNodeId', 'targetNodeId'], stage: 'open' };
const INSTALLATION = {
  installing: { ...ON_TARGET, stage: 'binding' },
  starting: { ...ON_TARGET, stage: 'done' },
  reverted: { needs: [], stage: 'binding' },
} as const;

const PHASES = {
  move: {
    waiting: ON_BOTH,
    copying: ON_BOTH,
    'catching-up': ON_BOTH,
    stopping: ON_BOTH,
    // rsync is silent while it computes the checksum of a file.
    'final-copy': { ...ON_BOTH, silenceMsMax: 10 * MINUTE_MS },
    verifying: { ...ON_BOTH, silenceMsMax: 10 * MINUTE_MS },
    ...INSTALLATION,
    reverting: { ...ON_BOTH, stage: 'binding' },
  },
  backup: {
    waiting: ON_SOURCE,
    preparing: ON_SOURCE,
    copying: { ...ON_SOURCE, silenceMsMax: 30 * MINUTE_MS },
    dumping: { ...ON_SOURCE, silenceMsMax: 30 * MINUTE_MS },
    stopping: ON_SOURCE,
    'final-copy': { ...ON_SOURCE, silenceMsMax: 2 * MINUTE_MS },
    finishing: { ...ON_SOURCE, silenceMsMax: 30 * MINUTE_MS },
    tidying: { ...ON_SOURCE, stage: 'done' },
    starting: { ...ON_SOURCE, stage: 'done' },
  },
  restore: {
    waiting: ON_TARGET,
    preparing: ON_TARGET,
    copying: ON_TARGET,
    loading: ON_TARGET,
    stopping: ON_TARGET,
    ...INSTALLATION,
    reverting: { ...ON_SOURCE, stage: 'binding' },
    // Only in a stack's restore: the services of its revision are written.
    releasing: { needs: [], stage: 'binding' },
    // Like "reverting", for a part of it whose former data is untouched, or has left the cluster with its node.
    withdrawing: { needs: [], stage: 'binding' },
  },
  verification: {
    waiting: ON_TARGET,
    preparing: ON_TARGET,
    copying: ON_TARGET,
    loading: ON_TARGET,
    checking: ON_TARGET,
    finishing: ON_TARGET,
  },
} as const satisfies Readonly<Record<OperationKind, Readonly<Record<string, PhaseRules>>>>;

export type Phase = { [Kind in OperationKind]: keyof (typeof PHASES)[Kind] }[OperationKind];

export function kindOf({ kind, verifies }: VolumeOperation): OperationKind {
  return verifies === true ? 'verification' : kind;
}

export function rulesOf(operation: VolumeOperation): PhaseRules {
  const phases: Readonly<Record<string, PhaseRules>> = PHASES[kindOf(operation)];
  return phases[operation.phase] ?? ON_BOTH;
}

/** The position of the operation's phase. It orders parts only while they stage data; later they advance together. */
export function rankOf(operation: VolumeOperation): number {
  return Object.keys(PHASES[kindOf(operation)]).indexOf(operation.phase);
}

export function isInPhase({ phase }: VolumeOperation, ...phases: readonly Phase[]): boolean {
  return phases.some((one) => one === phase);
}

export function nodesNeededBy(operation: VolumeOperation): readonly string[] {
  return rulesOf(operation).needs.map((key) => operation[key]);
}

/** Cancelling a backup that is done only ends its wait for the service. */
export function isCancellable(operation: VolumeOperation): boolean {
  const { stage } = rulesOf(operation);
  return stage === 'open' || (stage === 'done' && operation.kind === 'backup');
}

/** Whether giving up now would leave the pinned copy with data that the operation does not report. */
export function mustFinish(operation: VolumeOperation): boolean {
  if (operation.kind !== 'restore' || rulesOf(operation).stage !== 'binding') return false;
  return (
    operation.sourceNodeId === operation.targetNodeId || isInPhase(operation, 'reverting', 'releasing', 'withdrawing')
  );
}

/** Since when the operation has kept the volumes' users stopped or paused. Undefined if it does not. */
export function holdsUsersSinceMs({ stoppedAtMs, resumedAtMs }: VolumeOperation): number | undefined {
  return resumedAtMs === undefined ? stoppedAtMs : undefined;
}
