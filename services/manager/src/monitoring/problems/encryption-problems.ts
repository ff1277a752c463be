import type { Problem } from '@skep/contracts';
import { describeObstacles, ENCRYPTION_STAGE, findNodesBehind } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { toProblem } from './problem.ts';

/** A step normally takes about a second. */
const STUCK_AFTER_MS = 30_000;

const ABOUT = { kind: 'node-fault', key: 'encryption', subject: 'cluster' } as const;

const STAYED_OFF = {
  severity: 'error',
  title: 'Encryption could not be turned on',
  command: 'swarmctl cluster update --encrypt',
  alternative: 'To do without encryption, run "swarmctl cluster update --no-encrypt".',
} as const;

const STAYED_ON = {
  severity: 'warning',
  title: 'Encryption could not be turned off',
  command: 'swarmctl cluster update --no-encrypt',
  alternative: 'To keep it, run "swarmctl cluster update --encrypt".',
} as const;

/** The problem of a switch of encryption that waits for nodes, or that the leader has given up. */
export function encryptionProblems(view: StoreView, nowMs: number): readonly Problem[] {
  const cluster = view.cluster();
  if (cluster?.encryptionFailure !== undefined) {
    const { severity, title, command, alternative } = cluster.encryption?.enabled === true ? STAYED_ON : STAYED_OFF;
    const reason = `The last attempt reported this, which may have changed since: ${cluster.encryptionFailure}`;
    return [toProblem({ ...ABOUT, severity, title, reason: `${reason} ${alternative}`, command })];
  }
  if (cluster?.encryption === undefined || nowMs - cluster.meta.updatedAtMs < STUCK_AFTER_MS) return [];
  const { enabled, stage } = cluster.encryption;
  if (enabled && stage === ENCRYPTION_STAGE.enforced) return [];
  const behind = findNodesBehind(cluster.encryption, view.list('node'));
  if (behind.length === 0) return [];
  return [
    toProblem({
      ...ABOUT,
      severity: enabled ? 'error' : 'warning',
      title: `Encryption is not yet ${enabled ? 'on' : 'off'}`,
      reason: describeObstacles(behind),
      command: 'swarmctl doctor network',
    }),
  ];
}
