import type { PlanChangesResponse, PlannedDeed, PlannedField, PlannedTask } from '@skep/contracts';
import { maskField } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { cluster } from '../session/cluster.ts';
import { countOf } from './format.ts';
import { Empty, Notice } from './layout.tsx';
import { useReveal } from './reveal.tsx';
import { Badge, type Tone } from './status.tsx';

const TASKS_LISTED_MAX = 12;
const TONES: Partial<Record<PlannedDeed, Tone>> = { create: 'good', update: 'busy', remove: 'bad' };

export function Diff({ fields }: { readonly fields: readonly PlannedField[] }): VNode {
  const { isRevealed, button } = useReveal();
  const masked = fields.map(maskField);
  return (
    <ul class="diff">
      {(isRevealed ? fields : masked).map(({ path, before, after }) => (
        <li key={path}>
          <span>{path}</span> {before !== '' && <del>{before}</del>} {after !== '' && <ins>{after}</ins>}
        </li>
      ))}
      {masked.some((field, at) => field !== fields[at]) && <li>{button}</li>}
    </ul>
  );
}

/** What a dry run found. Nodes are left out: a plan for one is shown in its own dialog. */
export function Plan({ plan, nothing }: { readonly plan: PlanChangesResponse; readonly nothing: string }): VNode {
  const kinds = ['network', 'volume', 'secret', 'config'] as const;
  const objects = [
    ...kinds.flatMap((kind) =>
      plan[`${kind}s`].map((one) => ({ ...one, kind, tasks: [], taskCount: 0, restartCount: 0, retried: false })),
    ),
    ...plan.services.map((one) => ({ ...one, kind: 'service' })),
  ];
  if (objects.length === 0) return <Empty title={nothing} />;
  return (
    <>
      {plan.waitingTasks > 0 && <Notice tone="warn">{countOf(plan.waitingTasks, 'task')} would find no node.</Notice>}
      {plan.incomplete && <Notice tone="warn">The dry run was cut short, so more tasks may be affected.</Notice>}
      {plan.services.map(
        ({ name, warning }) =>
          warning !== undefined && (
            <Notice key={name} tone="warn">
              {name}: {warning}
            </Notice>
          ),
      )}
      <ul class="card entries">
        {objects.map(({ kind, name, deed, fields, tasks, taskCount, restartCount = 0, retried }) => (
          <li key={kind + name}>
            <div class="title">
              {deed !== 'affect' && <Badge tone={TONES[deed] ?? 'idle'}>{deed}</Badge>}
              <strong>
                {kind} {name}
              </strong>
              {deed === 'update' && kind === 'service' && (
                <span class="muted">
                  {retried === true ? 'runs again because it failed' : `restarts ${countOf(restartCount, 'task')}`}
                </span>
              )}
            </div>
            <Diff fields={fields} />
            <ul class="muted">
              {tasks.slice(0, TASKS_LISTED_MAX).map((task) => (
                <li key={task.slot + task.fromNodeId + task.toNodeId}>{describeTask(name, task)}</li>
              ))}
              {taskCount > TASKS_LISTED_MAX && <li>and {countOf(taskCount - TASKS_LISTED_MAX, 'more task')}</li>}
            </ul>
          </li>
        ))}
      </ul>
    </>
  );
}

function describeTask(service: string, { deed, slot, fromNodeId, toNodeId, reason }: PlannedTask): string {
  const [from, to] = [fromNodeId, toNodeId].map((id) => cluster().nameOfNode(id));
  const name = slot === 0 ? service : `${service}.${slot}`;
  if (deed === 'wait') return `${name} waits: ${reason}`;
  if (deed === 'move') return `${name} moves from ${from} to ${to}`;
  if (deed === 'stop') return `${name} stops${from === '' ? '' : ` on ${from}`}`;
  return `${name} ${deed === 'create' ? 'starts' : 'restarts'} on ${to}`;
}
