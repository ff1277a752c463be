// Up to 0.2.0, the reasons of an update stood only in its message. The patterns describe what those releases have
// stored, so they must not change when a message is reworded.
import type { Service, UpdateStatus } from '@skep/contracts';

const FAILURE =
  /^(?:\w+ paused|update rolled back to version \d+|rollback completed; the update failed) (?!by an operator)(.+)/s;
const HOLD = /^(?:\w+ paused after no progress for [^:]+: )?((?:dependency|volume): .*)/s;

/** Gives the updates of the service and of its former versions their `failureReason` and `holdReason`. */
export function withUpdateReasons(service: Service): Service {
  const { history } = service;
  return { ...migrate(service), ...(history && { history: { ...history, former: history.former.map(migrate) } }) };
}

function migrate<T extends { readonly updateStatus?: UpdateStatus }>(version: T): T {
  const { updateStatus: status } = version;
  if (status === undefined || (status.failureReason ?? status.holdReason) !== undefined) return version;
  const [failureReason, holdReason] = [FAILURE, HOLD].map((pattern) => pattern.exec(status.message)?.[1]);
  const reasons = { ...(failureReason && { failureReason }), ...(holdReason && { holdReason }) };
  return { ...version, updateStatus: { ...status, ...reasons } };
}
