import type { LogLine, SubscribeLogsRequest, SubscribeLogsResponse } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { type ArchivedTask, type ArchivePosition, RpcError, type StreamOutput } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { resolveService, resolveTask } from '../../state/references.ts';
import { parseLine } from '../history/entry-codecs.ts';
import type { HistoryReader } from '../history/history-reader.ts';
import { currentTasks } from './current-tasks.ts';
import { hasLog } from './log-selection.ts';
import type { LiveResponse } from './log-subscription.ts';
import type { SentLines } from './subscribed-tasks.ts';

const RESPONSE_BYTES_MAX = 256 * 1024;

/** Streams logs from containers, starting after the lines that were already sent from the archive. */
export type LiveLogs = (
  request: SubscribeLogsRequest,
  out: StreamOutput<SubscribeLogsResponse>,
  sent: ReadonlyMap<string, SentLines>,
) => Promise<void>;

/**
 * One operator's request for logs, answered from the archive and from containers. A task's lines come from its
 * container while that can be read, and otherwise from the archive, so no line is sent twice.
 */
export class ArchivedLogs {
  private readonly view: StoreView;
  private readonly reader: HistoryReader;
  private readonly request: SubscribeLogsRequest;
  private readonly out: StreamOutput<SubscribeLogsResponse>;
  /** The selected tasks that have archived output and for which no line has been sent yet. */
  private readonly unsent = new Map<string, ArchivedTask>();

  constructor(
    view: StoreView,
    reader: HistoryReader,
    request: SubscribeLogsRequest,
    out: StreamOutput<SubscribeLogsResponse>,
  ) {
    this.view = view;
    this.reader = reader;
    this.request = request;
    this.out = out;
  }

  async run(live: LiveLogs, nowMs: number): Promise<void> {
    const { request, view } = this;
    const services = await this.resolve('service', request.services);
    const tasks = await this.resolve('task', request.tasks);
    const sent = new Map<string, SentLines>();
    for (const serviceId of request.skipReplaced ? services : []) {
      for (const taskId of await this.findReplaced(serviceId, nowMs)) {
        if (tasks.includes(taskId)) continue;
        this.unsent.delete(taskId);
        sent.set(taskId, { lastAtMs: 0, lastCount: 0, isFinished: true });
      }
    }
    for (const task of await this.oldestFirst([...this.unsent.values()].filter((one) => !this.hasContainer(one)))) {
      const [lastAtMs, count] = (await this.send(task)) ?? [0, -1];
      const state = view.get('task', task.taskId)?.status.state;
      if (state !== undefined) sent.set(task.taskId, { lastAtMs, lastCount: count + 1, isFinished: isTerminal(state) });
    }
    await this.sendWarning();
    const isOnlyArchived = services.length + tasks.length === 0 && request.services.length + request.tasks.length > 0;
    if (!isOnlyArchived)
      await live({ ...request, services, tasks }, { write: (response) => this.relay(response) }, sent);
    // Fall back to the archive for tasks whose nodes sent nothing.
    for (const task of this.unsent.values()) await this.send(task);
    await this.sendWarning();
  }

  /** Adds the archived tasks that match the references to `unsent`. Returns the IDs of the matches in the store. */
  private async resolve(kind: 'service' | 'task', references: readonly string[]): Promise<readonly string[]> {
    const ids: string[] = [];
    for (const reference of references) {
      const id = this.findInStore(kind, reference);
      const tasks = await this.findArchived(kind, id ?? reference, id !== undefined);
      if (id === undefined && tasks.length === 0) {
        await this.sendWarning();
        throw new RpcError('not-found', `There is no ${kind} "${reference}".`);
      }
      if (id !== undefined) ids.push(id);
      for (const task of tasks) this.unsent.set(task.taskId, task);
    }
    return ids;
  }

  /** The IDs of a service's tasks that are not current. If no current one has a log, the last archived one stays. */
  private async findReplaced(serviceId: string, nowMs: number): Promise<readonly string[]> {
    const stored = this.view.tasksOfService(serviceId);
    const archived = [...this.unsent.values()].filter((task) => task.serviceId === serviceId);
    const current = currentTasks(stored, nowMs);
    const last = current.some(hasLog) ? undefined : (await this.oldestFirst(archived)).at(-1);
    const kept = new Set([...current.map(({ id }) => id), last?.taskId]);
    return [...stored.map(({ id }) => id), ...archived.map(({ taskId }) => taskId)].filter((id) => !kept.has(id));
  }

  private findInStore(kind: 'service' | 'task', reference: string): string | undefined {
    try {
      return (kind === 'service' ? resolveService : resolveTask)(this.view, reference).id;
    } catch (error) {
      if (error instanceof RpcError && error.code === 'not-found') return undefined;
      throw error;
    }
  }

  /** A client cannot know whether something that is gone was a service or a task, so both are tried. */
  private async findArchived(
    kind: 'service' | 'task',
    reference: string,
    exists: boolean,
  ): Promise<readonly ArchivedTask[]> {
    if (kind === 'service') {
      const tasks = await this.reader.findTasks({ service: reference });
      if (exists) return tasks.filter(({ serviceId }) => serviceId === reference);
      if (tasks.length > 0) return tasks;
    }
    const tasks = await this.reader.findTasks({ taskIdPrefix: reference });
    if (tasks.length <= 1) return tasks;
    throw new RpcError('invalid-argument', `The ID prefix "${reference}" matches several tasks. Use the full task ID.`);
  }

  private hasContainer({ taskId, nodeId }: ArchivedTask): boolean {
    const task = this.view.get('task', taskId);
    const node = this.view.get('node', nodeId);
    return task !== undefined && hasLog(task) && node !== undefined && node.status.state !== 'down';
  }

  private async oldestFirst(tasks: readonly ArchivedTask[]): Promise<readonly ArchivedTask[]> {
    const timed: { readonly task: ArchivedTask; readonly atMs: number }[] = [];
    for (const task of tasks) {
      const [newest] = await this.reader.read({ kind: 'logs', task }, { newestFirst: true, limit: 1 });
      timed.push({ task, atMs: newest?.atMs ?? 0 });
    }
    return timed.sort((one, other) => one.atMs - other.atMs).map(({ task }) => task);
  }

  /** A node's warning that it cannot read a task's container is replaced by the archived lines. */
  private async relay({ missingTaskId = '', ...response }: LiveResponse): Promise<void> {
    for (const { taskId } of response.lines) this.unsent.delete(taskId);
    const task = this.unsent.get(missingTaskId);
    await (task === undefined ? this.out.write(response) : this.send(task));
  }

  /** Sends a task's archived lines. Returns the position of the last one. */
  private async send(task: ArchivedTask): Promise<ArchivePosition | undefined> {
    const { taskId, taskName, serviceId, nodeId, stack } = task;
    const origin = { taskId, taskName, serviceId, nodeId, stack };
    this.unsent.delete(taskId);
    let last: ArchivePosition | undefined;
    for await (const page of this.reader.pages({ kind: 'logs', task }, { after: await this.findStart(task) })) {
      let lines: LogLine[] = [];
      let bytes = 0;
      for (const { timestampMs, stream, data, details } of page.flatMap((entry) => parseLine(entry) ?? [])) {
        lines.push({ ...origin, timestampMs, stream, data, ...(this.request.details === true && { details }) });
        bytes += data.length + details.length;
        if (bytes < RESPONSE_BYTES_MAX) continue;
        await this.out.write({ lines, warning: '' });
        [lines, bytes] = [[], 0];
      }
      if (lines.length > 0) await this.out.write({ lines, warning: '' });
      last = page.at(-1)?.position;
    }
    return last;
  }

  /** The position before the first line that `since_at_ms` and `tail` allow. */
  private async findStart(task: ArchivedTask): Promise<ArchivePosition | undefined> {
    const { sinceAtMs = 0, tail } = this.request;
    const after = sinceAtMs > 0 ? ([sinceAtMs - 1, Number.MAX_SAFE_INTEGER] as const) : undefined;
    if (tail === undefined) return after;
    let left = tail;
    for await (const page of this.reader.pages({ kind: 'logs', task }, { after, newestFirst: true })) {
      if (left < page.length) return page[left]?.position;
      left -= page.length;
    }
    return after;
  }

  private async sendWarning(): Promise<void> {
    const warning = this.reader.takeWarning();
    if (warning !== '') await this.out.write({ lines: [], warning });
  }
}
