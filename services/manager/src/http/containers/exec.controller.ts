import { Controller, Get, Param, Post } from '@nestjs/common';
import { Call, DockerCall } from '../docker-call.ts';
import { proxy } from '../proxy.ts';
import { ContainerLocator } from './container-locator.ts';

/** Commands in running containers, tasks' containers included. */
@Controller()
export class ExecController {
  constructor(private readonly locator: ContainerLocator) {}

  @Post('containers/:reference/exec')
  async create(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { engine, id } = await this.locator.container(reference, call);
    const { apiMinor, signal } = call;
    const request = { method: 'POST', path: `/containers/${id}/exec`, json: await call.json(), apiMinor, signal };
    const created = await engine.json<{ readonly Id: string }>(request);
    this.locator.remember(engine, created.Id);
    call.reply(201, created);
  }

  @Post(['exec/:id/start', 'exec/:id/resize'])
  async control(@Call() call: DockerCall, @Param('id') id: string): Promise<void> {
    await proxy(call, (await this.locator.exec(id, call)).engine);
  }

  @Get('exec/:id/json')
  async inspect(@Call() call: DockerCall, @Param('id') id: string): Promise<void> {
    await proxy(call, (await this.locator.exec(id, call)).engine);
  }
}
