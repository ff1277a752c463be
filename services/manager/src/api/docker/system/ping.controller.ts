import { Controller, Get, Head } from '@nestjs/common';
import { Call, DockerCall } from '../docker-call.ts';

/** Clients negotiate the API version from the headers of this response. */
@Controller('_ping')
export class PingController {
  @Get()
  get(@Call() call: DockerCall): void {
    this.answer(call, 'OK');
  }

  @Head()
  head(@Call() call: DockerCall): void {
    this.answer(call, '');
  }

  private answer(call: DockerCall, text: string): void {
    const { refusal, isLocked } = call.process;
    const swarm = call.isInCluster ? 'active/manager' : refusal() === '' ? 'inactive' : 'error';
    call.response.setHeader('Swarm', isLocked() ? 'locked' : swarm);
    call.response.setHeader('Builder-Version', '2');
    call.response.setHeader('Cache-Control', 'no-cache, no-store, must-revalidate');
    call.response.setHeader('Pragma', 'no-cache');
    call.replyText(200, 'text/plain; charset=utf-8', text);
  }
}
