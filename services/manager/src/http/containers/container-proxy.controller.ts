import { Controller, Get, Head, Param, Post, Put } from '@nestjs/common';
import { Call, DockerCall } from '../docker-call.ts';
import { proxy } from '../proxy.ts';
import { ContainerLocator } from './container-locator.ts';

/** The container endpoints that concern one engine alone, and are forwarded to it unchanged. */
@Controller('containers/:reference')
export class ContainerProxyController {
  constructor(private readonly locator: ContainerLocator) {}

  @Get(['logs', 'top', 'stats', 'changes', 'export', 'archive', 'attach/ws'])
  get(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    return this.forward(call, reference);
  }

  @Post(['pause', 'unpause', 'attach', 'resize'])
  post(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    return this.forward(call, reference);
  }

  @Head('archive')
  head(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    return this.forward(call, reference);
  }

  @Put('archive')
  put(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    return this.forward(call, reference);
  }

  private async forward(call: DockerCall, reference: string): Promise<void> {
    const { engine, id } = await this.locator.container(reference, call);
    await proxy(call, engine, { path: call.path.replace(/^\/containers\/[^/]+/, `/containers/${id}`) });
  }
}
