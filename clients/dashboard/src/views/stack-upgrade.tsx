import type { ImageUpdate, Upgrade, UpgradeOutcome, UpgradePhase, UpgradeStackRequest } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import { shortDigestOf } from '@skep/objects';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Action } from '../components/action.tsx';
import { formatTime } from '../components/format.ts';
import { Loaded, Message, Warnings } from '../components/layout.tsx';
import { Diff } from '../components/plan.tsx';
import { Badge, type Tone } from '../components/status.tsx';
import { problemsAbout } from '../session/cluster.ts';
import { useCall } from '../session/hooks.ts';
import { useTick } from '../session/polling.ts';
import { call } from '../session/socket.ts';
import { OperationStep } from './volume/operation-step.tsx';
import { PROGRESS_PERIOD_MS } from './volume/operation.tsx';

const RESULT_SHOWN_MS = 24 * 3_600_000;

/** The phases of a running upgrade, and the outcomes of one that has ended. */
const STATES: Readonly<Record<UpgradePhase | UpgradeOutcome, readonly [Tone, string]>> = {
  fetching: ['busy', 'fetching the images'],
  closing: ['busy', 'showing the maintenance page'],
  'backing-up': ['busy', 'backing up'],
  releasing: ['busy', 'releasing'],
  'rolling-back': ['warn', 'rolling back'],
  restoring: ['warn', 'restoring the backup'],
  ended: ['idle', 'ended'],
  succeeded: ['good', 'succeeded'],
  'not-started': ['warn', 'not started'],
  'rolled-back': ['warn', 'rolled back'],
  restored: ['warn', 'restored'],
  stopped: ['bad', 'stopped'],
};

type Safeguard = 'restoreOnFailure' | 'withoutBackup';

/** The services that are known to have a newer image. An empty `stack` means all services. */
export function useOutdated(stack: string, periodMs?: number): readonly ImageUpdate[] {
  const { value } = useCall('listImageUpdates', { stack }, useTick(periodMs));
  return value?.updates.filter(({ sinceAtMs }) => sinceAtMs !== undefined) ?? [];
}

export function UpgradeAction({ stack }: { readonly stack: string }): VNode {
  // A start can be refused because a tag has moved since the plan, so each refusal leads to a new plan.
  const [refusals, setRefusals] = useState(0);
  const upgrade = async (form: FormData): Promise<void> => {
    const plannedImages = form.getAll('image') as string[];
    // Without planned images, the manager would install whatever is newer.
    if (plannedImages.length === 0) throw new Error('Nothing was changed, because no plan showed an image to install.');
    const safeguard = form.get('safeguard') as Safeguard | null;
    const request = { ...planRequestOf(stack, safeguard), plannedImages, validateOnly: false };
    await call('upgradeStack', request).catch((error: unknown) => {
      setRefusals(refusals + 1);
      throw error;
    });
  };
  return (
    <Action label="Upgrade" title={`Upgrade ${stack}?`} run={upgrade}>
      <UpgradePreview stack={stack} refusals={refusals} />
    </Action>
  );
}

function planRequestOf(stack: string, safeguard: Safeguard | null): UpgradeStackRequest {
  const choices = { restoreOnFailure: safeguard === 'restoreOnFailure', withoutBackup: safeguard === 'withoutBackup' };
  return { stack, services: [], plannedImages: [], validateOnly: true, ...choices };
}

/** The upgrade's plan. The form has `image` fields only while the plan for the chosen safeguard is shown. */
function UpgradePreview({ stack, refusals }: { readonly stack: string; readonly refusals: number }): VNode {
  const [safeguard, setSafeguard] = useState<Safeguard | null>(null);
  const preview = useCall('upgradeStack', planRequestOf(stack, safeguard), refusals);
  const choice = (value: Safeguard, label: string): VNode => (
    <label class="check">
      <input
        type="checkbox"
        name="safeguard"
        value={value}
        checked={safeguard === value}
        onChange={() => setSafeguard(safeguard === value ? null : value)}
      />
      {label}
    </label>
  );
  return (
    <>
      {choice('restoreOnFailure', 'Restore on failure')}
      {choice('withoutBackup', 'No backup')}
      <Loaded from={preview}>
        {({ upgrade, warnings }) => (
          <>
            {upgrade ? <UpgradePlan upgrade={upgrade} /> : <p>There is no newer image to install.</p>}
            <Warnings texts={warnings} />
          </>
        )}
      </Loaded>
    </>
  );
}

function UpgradePlan({ upgrade: { changes, takesBackup, restoresOnFailure } }: { readonly upgrade: Upgrade }): VNode {
  const fields = changes.map(({ service, before, after }) => ({
    path: `${service}: ${after.split('@')[0]}`,
    before: shortDigestOf(before),
    after: shortDigestOf(after),
  }));
  return (
    <>
      {changes.map(({ service, after }) => (
        <input key={service} type="hidden" name="image" value={after} />
      ))}
      <Diff fields={fields} />
      <p>
        {takesBackup ? 'A backup is taken first.' : 'No backup is taken, so no data can be restored.'}{' '}
        {restoresOnFailure
          ? 'Routes show the maintenance page until the upgrade ends, and a failure restores the backup.'
          : 'A failed release is rolled back. A stack with data needs x-release in its file for that.'}
      </p>
    </>
  );
}

interface StatusProps {
  readonly stack: string;
  readonly services: readonly ServiceSummary[];
}

/** The running upgrade, or the latest one's result for a day or until the next release. Only for operators. */
export function UpgradeStatus({ stack, services }: StatusProps): VNode | null {
  const upgrade = useCall('getUpgrade', { stack }, useTick(PROGRESS_PERIOD_MS)).value?.upgrade;
  if (upgrade === undefined) return null;
  const { phase, outcome, summary, error, startedAtMs, endedAtMs = Infinity } = upgrade;
  // A failed upgrade is also listed as a problem, which shows its summary but not its error.
  const isListed = problemsAbout('stack', stack).some(({ reason }) => summary !== '' && reason === summary);
  const isPast = Date.now() - endedAtMs > RESULT_SHOWN_MS || services.some((one) => one.releasedAtMs > endedAtMs);
  if (isListed ? error === '' : isPast) return null;
  const [tone, label] = STATES[outcome ?? phase];
  return (
    <section class="card rollout" aria-label="Latest upgrade">
      <div>
        <div class="title">
          <strong>Upgrade</strong>
          <Badge tone={tone}>{label}</Badge>
          <span class="muted">{formatTime(upgrade.endedAtMs ?? startedAtMs)}</span>
        </div>
        {(phase === 'backing-up' || phase === 'restoring') && <VolumeWork stack={stack} />}
        {!isListed && summary !== '' && (
          <p>
            <Message>{summary}</Message>
          </p>
        )}
        {error !== '' && (
          <p>
            <Message>{error}</Message>
          </p>
        )}
      </div>
    </section>
  );
}

/** The progress of the running upgrade's backup or restore. */
function VolumeWork({ stack }: { readonly stack: string }): VNode | null {
  const part = useCall('getOperation', { stack, id: '' }, useTick(PROGRESS_PERIOD_MS)).value?.part;
  return part?.operation.state === 'running' ? <OperationStep progress={part} /> : null;
}
