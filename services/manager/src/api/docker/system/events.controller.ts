import { Controller, Get } from '@nestjs/common';
import { DockerError, parseTimestamp } from '@skep/docker-api';
import { Call, DockerCall } from '../docker-call.ts';
import { EventStream } from './event-stream.ts';

@Controller('events')
export class EventsController {
  @Get()
  async follow(@Call() call: DockerCall): Promise<void> {
    const since = parseTimestamp('since', call.query.get('since'));
    const until = parseTimestamp('until', call.query.get('until'));
    if (since !== undefined && until !== undefined && until < since) {
      const [from, to] = [call.query.get('since'), call.query.get('until')];
      throw new DockerError(400, `\`since\` time (${from}) cannot be after \`until\` time (${to})`);
    }
    await new EventStream(call, { filters: call.filters(), since, until }).run();
  }
}
