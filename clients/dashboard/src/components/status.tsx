import type { Problem, TaskState, WaitCause } from '@skep/contracts';
import type { NodeSummary, ServiceSummary, TaskSummary } from '@skep/dashboard-model';
import type { ComponentChildren, VNode } from 'preact';
import { Link } from 'wouter-preact';
import { cluster, countsOf, managerStatus, problemsAbout, stateOf } from '../session/cluster.ts';
import { Message, useFirst } from './layout.tsx';

const PROBLEMS_AT_ONCE = 8;

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'idle';

const TASK_TONES: Partial<Record<TaskState, Tone>> = {
  running: 'good',
  pending: 'warn',
  failed: 'bad',
  rejected: 'bad',
  orphaned: 'bad',
  complete: 'idle',
  shutdown: 'idle',
  remove: 'idle',
};

const WAIT_LABELS: Partial<Record<WaitCause, string>> = {
  starting: 'starting',
  'closed-port': 'port closed',
  working: 'running',
  updating: 'updating',
};

export function describeTaskState(task: TaskSummary): { readonly tone: Tone; readonly word: string } {
  const { state, desiredState } = task;
  if (cluster().isUnknown(task)) return { tone: 'warn', word: 'unknown' };
  const isStopping = state === 'running' && (desiredState === 'shutdown' || desiredState === 'remove');
  return isStopping ? { tone: 'idle', word: 'stopping' } : { tone: TASK_TONES[state] ?? 'busy', word: state };
}

export function Badge({ tone, children }: { readonly tone: Tone; readonly children: ComponentChildren }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function TaskBadge({ task }: { readonly task: TaskSummary }): VNode {
  const { tone, word } = describeTaskState(task);
  return <Badge tone={tone}>{word}</Badge>;
}

export function NodeBadge({ node }: { readonly node: NodeSummary }): VNode {
  const { state, availability, hasWorker, isEvacuated } = node;
  if (!hasWorker) {
    const member = managerStatus.value?.members.find(({ nodeId }) => nodeId === node.id);
    if (member?.reachability === 'unreachable') return <Badge tone="bad">unreachable</Badge>;
    return <Badge tone="idle">no worker</Badge>;
  }
  if (state !== 'ready') return <Badge tone={state === 'down' ? 'bad' : 'warn'}>{state}</Badge>;
  if (isEvacuated) return <Badge tone="busy">rebooting</Badge>;
  return availability === 'active' ? <Badge tone="good">ready</Badge> : <Badge tone="idle">{availability}</Badge>;
}

export function ServiceBadge({ service }: { readonly service: ServiceSummary }): VNode {
  const [problem] = problemsAbout('service', service.id);
  const { update, lastRun, mode } = service;
  if (update?.state === 'updating') return <Badge tone="busy">updating</Badge>;
  if (update?.state === 'rollback-started') return <Badge tone="busy">rolling back</Badge>;
  if (update?.state === 'canary') return <Badge tone="busy">canary</Badge>;
  if (problem?.severity === 'error') return <Badge tone="bad">{problem.kind === 'job' ? 'failed' : 'down'}</Badge>;
  const { running, unknown } = countsOf(service);
  if (unknown > 0) return <Badge tone="warn">{running === 0 ? 'unknown' : 'affected'}</Badge>;
  if (update?.state.endsWith('paused')) return <Badge tone="warn">paused</Badge>;
  if (problem !== undefined) return <Badge tone="warn">{problem.kind === 'update' ? 'rolled back' : 'degraded'}</Badge>;
  if (mode.endsWith('job'))
    return <Badge tone={lastRun?.state === 'running' ? 'busy' : 'idle'}>{lastRun?.state ?? 'scheduled'}</Badge>;
  const state = stateOf(service);
  if (state === undefined || (state.wait !== undefined && state.wait.cause !== 'monitoring')) {
    return <Badge tone="busy">{WAIT_LABELS[state?.wait?.cause ?? 'starting'] ?? 'waiting'}</Badge>;
  }
  if (state.desiredCount === 0) return <Badge tone="idle">stopped</Badge>;
  return state.completedCount === state.desiredCount ? (
    <Badge tone="idle">completed</Badge>
  ) : (
    <Badge tone="good">{service.hasHealthCheck ? 'healthy' : 'running'}</Badge>
  );
}

export function NodeLink({ id }: { readonly id: string }): VNode {
  return id === '' ? <>–</> : <Link href={`/nodes/${id}`}>{cluster().nameOfNode(id)}</Link>;
}

/** `isLinked` is false on the page of the problems' own subject. */
export function Problems({
  problems,
  isLinked = true,
}: {
  readonly problems: readonly Problem[];
  readonly isLinked?: boolean;
}): VNode {
  const { shown, more } = useFirst(problems, PROBLEMS_AT_ONCE, 'on-click');
  return (
    <>
      <ul class="problems">
        {shown.map(({ id, severity, subject, subjectId, title, reason }) => (
          <li key={id} class={`notice ${severity === 'error' ? 'bad' : 'warn'}`}>
            <strong>
              {subject === 'cluster' || !isLinked ? (
                title
              ) : (
                <Link href={subject === 'route' ? '/routes' : `/${subject}s/${encodeURIComponent(subjectId)}`}>
                  {title}
                </Link>
              )}
            </strong>
            <span>
              <Message>{reason}</Message>
            </span>
          </li>
        ))}
      </ul>
      {more}
    </>
  );
}
