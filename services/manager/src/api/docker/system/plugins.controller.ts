import { Controller, Get, Param } from '@nestjs/common';
import { DockerError } from '@skep/docker-api';
import { Call, DockerCall } from '../docker-call.ts';

/** Plugins are installed on each engine, and the cluster has none of its own. "docker inspect" asks for them. */
@Controller('plugins')
export class PluginsController {
  @Get()
  list(@Call() call: DockerCall): void {
    call.reply(200, []);
  }

  @Get(':name/json')
  inspect(@Param('name') name: string): never {
    throw new DockerError(404, `plugin "${name}" not found`);
  }
}
