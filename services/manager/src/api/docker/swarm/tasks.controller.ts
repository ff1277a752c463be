import { Controller, Get, Param } from '@nestjs/common';
import { formatTask, TASK_FILTERS, taskFilter } from '@skep/docker-api';
import { filterInSlices, listNodes, listServices, listTasks } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about } from './errors.ts';
import { Formats } from './formats.ts';

@Controller('tasks')
export class TasksController {
  private readonly formats: Formats;

  constructor(formats: Formats) {
    this.formats = formats;
  }

  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const filters = call.filters(TASK_FILTERS);
    // Only the first read waits for the leader's confirmation.
    let reads = 0;
    const how = (): { stale: boolean } => ({ stale: reads++ > 0 });
    const named = [];
    for (const reference of filters.get('service') ?? []) {
      named.push(
        (await about('service', reference, Control.getService({ reference, ...how() }, call.context))).service,
      );
    }
    const nodeIds = [];
    for (const reference of filters.get('node') ?? []) {
      nodeIds.push((await about('node', reference, Control.getNode({ reference, ...how() }, call.context))).node.id);
    }
    const serviceIds = [...new Set(named.map(({ id }) => id))];
    const tasks = await listTasks(call, { services: serviceIds, nodes: [...new Set(nodeIds)] }, how());
    const needsAllServices = named.length === 0 && (filters.has('label') || filters.has('_up-to-date'));
    const services = needsAllServices ? (await listServices(call, how())).services : named;
    const nodes = filters.has('_up-to-date') ? await listNodes(call, how()) : [];
    const found =
      filters.size === 0 ? tasks : await filterInSlices(tasks, taskFilter(tasks, filters, { services, nodes }));
    const { networks, tasks: writer } = await this.formats.current(call);
    await writer.reply(call, found, (task) => formatTask(task, networks));
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const request = { reference: taskIdOf(reference) };
    const { task } = await about('task', reference, call.api.Control.getTask(request, call.context));
    call.reply(200, formatTask(task, (await this.formats.current(call)).networks));
  }
}

/** A task's name is "service.slot.id". */
export function taskIdOf(reference: string): string {
  return /^[^.]+\.[^.]+\.([a-z0-9]{25})$/.exec(reference)?.[1] ?? reference;
}
