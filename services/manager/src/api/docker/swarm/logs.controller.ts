import { Controller, Get, Param } from '@nestjs/common';
import type { LogLine, SubscribeLogsRequest, TaskSpec } from '@skep/contracts';
import { formatLogFailure, formatLogLines, parseLogOptions } from '@skep/docker-api';
import { RpcError } from '@skep/ports';
import { Call, DockerCall } from '../docker-call.ts';
import { about } from './errors.ts';
import { taskIdOf } from './tasks.controller.ts';

const REASONS_MAX = 20;

/** The logs of services and tasks, from all nodes. */
@Controller()
export class LogsController {
  @Get('services/:reference/logs')
  async ofService(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { Control } = call.api;
    const { service } = await about('service', reference, Control.getService({ reference }, call.context));
    await this.stream(call, { services: [service.id], tasks: [] }, service.spec.task);
  }

  @Get('tasks/:reference/logs')
  async ofTask(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { Control } = call.api;
    const { task } = await about('task', reference, Control.getTask({ reference: taskIdOf(reference) }, call.context));
    await this.stream(call, { services: [], tasks: [task.id] }, task.spec);
  }

  private async stream(
    call: DockerCall,
    selection: Pick<SubscribeLogsRequest, 'services' | 'tasks'>,
    { container: { tty } }: TaskSpec,
  ): Promise<void> {
    const options = parseLogOptions(call.query, call.process.clock.wallTimeMs());
    const { Logs } = call.api;
    // Swarm leaves a service's tasks out until they run. A warning would make the client fail.
    const skipUnstarted = selection.services.length > 0;
    // Without --raw, Docker's client asks for details, inspects each line's task, and fails if that is gone.
    const isShown = ({ taskId, taskName }: LogLine): boolean =>
      taskName === undefined || options.request.details !== true || call.hasTask(taskId);
    const reasons = new Set<string>();
    call.startStream(`application/vnd.docker.${tty || call.apiMinor < 42 ? 'raw' : 'multiplexed'}-stream`);
    try {
      await Logs.subscribeLogs({ ...selection, ...options.request, skipUnstarted }, call.context, {
        write: async ({ lines, warning }) => {
          if (warning !== '' && reasons.size < REASONS_MAX) reasons.add(warning);
          const bytes = formatLogLines(lines.filter(isShown), options, tty);
          if (bytes.length > 0) await call.write(bytes);
        },
      });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      reasons.add(error.message);
    }
    call.response.end(reasons.size === 0 ? undefined : formatLogFailure([...reasons], tty));
  }
}
