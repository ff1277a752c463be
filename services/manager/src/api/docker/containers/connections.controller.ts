import { Controller, Param, Post } from '@nestjs/common';
import { BodyFields } from '@skep/docker-api';
import { connectContainer, disconnectContainer } from '../../engine-operations/containers/connections.ts';
import { Call, DockerCall } from '../docker-call.ts';

/** Connects containers to networks, and disconnects them. */
@Controller('networks/:network')
export class ConnectionsController {
  @Post('connect')
  async connect(@Call() call: DockerCall): Promise<void> {
    await connectContainer(call, call.target('container'), call.target('endpoint'));
    call.reply(200);
  }

  @Post('disconnect')
  async disconnect(@Call() call: DockerCall, @Param('network') network: string): Promise<void> {
    const force = new BodyFields(await call.json()).flag('Force');
    await disconnectContainer(call, call.target('container'), { network, force });
    call.reply(200);
  }
}
