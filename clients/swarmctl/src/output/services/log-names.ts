import type { LogLine, Service, Task } from '@skep/contracts';
import { hostnameOf, resolveReplicas, resolveReplicatedJob } from '@skep/objects';
import { failedWith } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes, listTasks, READ } from '../../client/listing.ts';
import { shortId } from '../formatting/format.ts';
import { taskName } from './task-rows.ts';

/** The flags that say how a line's origin is shown. */
export interface LogNameOptions {
  readonly raw: boolean;
  readonly noTrunc: boolean;
  readonly noResolve: boolean;
  readonly noTaskIds: boolean;
}

/** Tasks whose names are kept; a service that is followed for months has had more than anyone wants to remember. */
const PREFIXES_MAX = 10_000;

/** The prefix of each task's log lines, from a listing at the start, or else fetched with its first line. */
export class LogNames {
  private readonly control: Connection['control'];
  private readonly options: LogNameOptions;
  /** Digits of the highest slot, by service, so that what follows stands in one column. */
  private readonly slotWidths: ReadonlyMap<string, number>;
  private readonly prefixes = new Map<string, string>();
  private readonly nodeNames = new Map<string, string>();
  private readonly listedTasks = new Map<string, Task>();
  private readonly listing: Promise<unknown>;

  constructor(control: Connection['control'], options: LogNameOptions, services: readonly Service[]) {
    this.control = control;
    this.options = options;
    this.slotWidths = new Map(services.map((service) => [service.id, slotWidthOf(service)]));
    // What a failed listing lacks is fetched when a line needs it.
    this.listing = Promise.allSettled(options.raw ? [] : [this.readTasks(services), this.readNodes()]);
  }

  /** "web.1.ID@node    | ", or nothing for raw lines. */
  async prefixOf(line: LogLine): Promise<string> {
    if (this.options.raw) return '';
    const known = this.prefixes.get(line.taskId);
    if (known !== undefined) return known;
    const prefix = `${await this.originOf(line)}    | `;
    if (this.prefixes.size >= PREFIXES_MAX) this.prefixes.clear();
    this.prefixes.set(line.taskId, prefix);
    return prefix;
  }

  private async originOf(line: LogLine): Promise<string> {
    await this.listing;
    const task = this.listedTasks.get(line.taskId) ?? (await this.find(line.taskId));
    const id = this.options.noTrunc ? line.taskId : shortId(line.taskId);
    const node = await this.nodeNameOf(line.nodeId);
    if (task === undefined) {
      // Removed while its lines were on their way: nobody knows its slot any more.
      if (line.taskName === undefined) return `${id}@${node}`;
      const name = this.options.noResolve ? line.taskName.replace(/.*(?=\.)/, line.serviceId) : line.taskName;
      return `${name}${this.options.noTaskIds ? '' : `.${id}`}@${node}`;
    }
    const slotWidth = this.slotWidths.get(task.serviceId) ?? 0;
    const padding = ' '.repeat(Math.max(0, slotWidth - String(task.slot).length));
    return `${taskName(task, this.options)}${this.options.noTaskIds ? '' : `.${id}`}@${node}${padding}`;
  }

  private async find(reference: string): Promise<Task | undefined> {
    try {
      return (await this.control.getTask({ reference }, READ)).task;
    } catch (error) {
      if (failedWith(error, 'not-found')) return undefined;
      throw error;
    }
  }

  private async nodeNameOf(nodeId: string): Promise<string> {
    if (this.options.noResolve) return nodeId;
    if (!this.nodeNames.has(nodeId)) await this.readNodes();
    return this.nodeNames.get(nodeId) ?? nodeId;
  }

  private async readTasks(services: readonly Service[]): Promise<void> {
    if (services.length === 0) return;
    const tasks = await listTasks(this.control, { services: services.map(({ id }) => id) });
    for (const task of tasks) this.listedTasks.set(task.id, task);
  }

  private async readNodes(): Promise<void> {
    if (this.options.noResolve) return;
    for (const node of (await listNodes(this.control)).nodes) this.nodeNames.set(node.id, hostnameOf(node));
  }
}

function slotWidthOf({ spec: { mode } }: Service): number {
  const slots = resolveReplicas(mode) ?? resolveReplicatedJob(mode)?.totalCompletions;
  return slots === undefined ? 0 : String(slots).length;
}
