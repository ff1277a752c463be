import { fullTaskName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { AuditEntry } from '../../audit/audit-log.ts';
import type { Backend } from '../backend.ts';
import type { CallResult, DockerCall } from '../docker-call.ts';
import { AccessDenied } from './denial.ts';

export interface AuditRule {
  /** Its first word is the kind of object. */
  readonly action: string;
  /** The outcomes that are recorded here. The operator API records the writes that go through it. */
  readonly audit: 'all' | 'denials';
}

/** Records the call once, when its result is known. */
export function auditCall(backend: Backend, call: DockerCall, operation: AuditRule): void {
  void call.result.then((result) => {
    if (operation.audit === 'all' || result instanceof AccessDenied)
      recordResult(backend, call, operation.action, result);
  });
}

export function recordResult(
  backend: Backend,
  { context, objectName }: Pick<DockerCall, 'context' | 'objectName'>,
  action: string,
  result: CallResult,
): void {
  const [objectKind = ''] = action.split('.');
  const cluster = backend.process.active();
  const name = (objectKind === 'container' && cluster && taskNameOf(cluster.store.view, objectName)) || objectName;
  cluster?.audit.record(context, { action, objectKind, objectName: name, ...outcomeOf(result) });
}

/** A container's ID means nothing to a reader once the container is gone. */
function taskNameOf(view: StoreView, containerId: string): string | undefined {
  if (!/^[0-9a-f]{64}$/.test(containerId)) return undefined;
  const task = view.list('task').find(({ status }) => status.container?.containerId === containerId);
  return task && fullTaskName(task);
}

/** Error messages of engines can quote the request, so a failure is recorded with its status only. */
function outcomeOf(result: CallResult): Pick<AuditEntry, 'outcome' | 'reason'> {
  if (result instanceof AccessDenied) return { outcome: 'denied', reason: result.message };
  if (result === 'interrupted' || result === 'failed') return { outcome: 'failed', reason: result };
  const status = typeof result === 'number' ? result : result.status;
  return status < 400 ? { outcome: 'succeeded' } : { outcome: 'failed', reason: `status ${status}` };
}
