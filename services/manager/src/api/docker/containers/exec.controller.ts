import { Controller, Get, Post } from '@nestjs/common';
import { Call, DockerCall } from '../docker-call.ts';
import { proxy } from '../proxy.ts';

/** Commands in running containers, tasks' containers included. */
@Controller()
export class ExecController {
  @Post('containers/:reference/exec')
  async create(@Call() call: DockerCall): Promise<void> {
    const { engine, id } = call.target('container');
    const { apiMinor, signal } = call;
    const request = { method: 'POST', path: `/containers/${id}/exec`, json: await call.json(), apiMinor, signal };
    const created = await engine.json<{ readonly Id: string }>(request);
    call.cluster.pool.remember(engine, created.Id);
    call.reply(201, created);
  }

  @Post(['exec/:id/start', 'exec/:id/resize'])
  control(@Call() call: DockerCall): Promise<void> {
    return proxy(call, call.target('exec').engine);
  }

  @Get('exec/:id/json')
  inspect(@Call() call: DockerCall): Promise<void> {
    return proxy(call, call.target('exec').engine);
  }
}
