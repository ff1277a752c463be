import { Controller, Get, Param } from '@nestjs/common';
import { filterTasks, formatTask, TASK_FILTERS } from '@skep/docker-api';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about } from './errors.ts';
import { Formats } from './formats.ts';
import { listNodes, listServices, listTasks } from './lists.ts';

@Controller('tasks')
export class TasksController {
  constructor(
    private readonly backend: Backend,
    private readonly formats: Formats,
  ) {}

  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const { backend } = this;
    const { Control } = backend.api;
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
    const tasks = await listTasks(backend, call, { services: named.map(({ id }) => id), nodes: nodeIds }, how());
    const needsAllServices = named.length === 0 && (filters.has('label') || filters.has('_up-to-date'));
    const services = needsAllServices ? (await listServices(backend, call, how())).services : named;
    const nodes = filters.has('_up-to-date') ? await listNodes(backend, call, how()) : [];
    const { networks, tasks: writer } = await this.formats.current(call);
    await writer.reply(call, filterTasks(tasks, filters, { services, nodes }), (task) => formatTask(task, networks));
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const request = { reference: taskIdOf(reference) };
    const { task } = await about('task', reference, this.backend.api.Control.getTask(request, call.context));
    call.reply(200, formatTask(task, (await this.formats.current(call)).networks));
  }
}

/** A task's name is "service.slot.id". */
export function taskIdOf(reference: string): string {
  return /^[^.]+\.[^.]+\.([a-z0-9]{25})$/.exec(reference)?.[1] ?? reference;
}
