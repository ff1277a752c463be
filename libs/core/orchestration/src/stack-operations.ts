import type { Operation, OperationPhase, Upgrade } from '@skep/contracts';
import type { StoreView } from '@skep/store';

const PHASE_TEXTS: Readonly<Record<OperationPhase, string>> = {
  preparing: 'preparing',
  closing: 'closing the routes',
  'backing-up': 'backing up',
  releasing: 'releasing',
  'rolling-back': 'rolling back',
  restoring: 'restoring the backup',
  ended: 'ended',
};

/** A stack's deploys, rollbacks, upgrades and restores, newest first. Only the first can be in progress. */
export function operationsOfStack(view: StoreView, stack: string): readonly Operation[] {
  const { running, latest, ended } = view.get('upgrade', stack) ?? {};
  return [running ?? [], latest ? fromUpgrade(latest) : [], ended?.items ?? []].flat();
}

export function runningOperationOf(view: StoreView, stack: string): Operation | undefined {
  const [newest] = operationsOfStack(view, stack);
  return newest?.phase === 'ended' ? undefined : newest;
}

export function latestUpgradeOf(view: StoreView, stack: string): Operation | undefined {
  return operationsOfStack(view, stack).find(({ kind }) => kind === 'upgrade');
}

/** Its phase, and what it waits for. */
export function describePhase({ phase, awaited }: Operation): string {
  return awaited === '' ? PHASE_TEXTS[phase] : `${PHASE_TEXTS[phase]}; waiting for ${awaited}`;
}

/** Reads the form in which release 0.5.0 has stored upgrades. */
function fromUpgrade({ phase, restoresOnFailure, operationId, origin: _, ...shared }: Upgrade): Operation {
  return {
    ...shared,
    kind: 'upgrade',
    phase: phase === 'fetching' ? 'preparing' : phase,
    awaited: '',
    isAwaited: true,
    ...(restoresOnFailure && { onFailure: 'restore' }),
    ...(operationId && { partId: operationId }),
  };
}
