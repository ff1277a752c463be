import { Controller, Delete, Param, Post } from '@nestjs/common';
import { DockerError, parseContainerName } from '@skep/docker-api';
import type { EngineResponse } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy, relay } from '../proxy.ts';
import { ContainerLocator, type Located } from './container-locator.ts';
import { refuseNameOn } from './create-findings.ts';
import { StandaloneRecords } from './standalone-records.ts';

/**
 * The container endpoints that change what the cluster records: names, ports, reservations and DNS names. Each answers
 * once the other nodes know, so that a client's next call sees the change.
 */
@Controller('containers/:reference')
export class LifecycleController {
  constructor(
    private readonly backend: Backend,
    private readonly locator: ContainerLocator,
    private readonly records: StandaloneRecords,
  ) {}

  @Post(['start', 'restart'])
  async start(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const located = await this.locator.container(reference, call);
    const record = await this.records.of(located.id, call, { fresh: true });
    await relay(call, await this.records.during(record, { start: true }, call, () => send(call, located)));
  }

  @Post(['stop', 'kill', 'update'])
  async change(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    await this.sendAndSettle(call, await this.locator.container(reference, call));
  }

  /** The body tells the client that the container has ended. "docker run" exits when it arrives. */
  @Post('wait')
  async wait(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const located = await this.locator.container(reference, call);
    await relay(call, await send(call, located), async () => {
      const record = await this.records.of(located.id, call);
      // Settling would end the lease of a restart, and free the ports that it is about to use.
      const mayRunAgain = record?.leasedUntilMs !== 0 && call.query.get('condition') !== 'removed';
      if (!mayRunAgain) await this.records.settle(record, call);
    });
  }

  @Post('rename')
  async rename(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const name = parseContainerName(call.query.get('name') ?? '');
    const located = await this.locator.container(reference, call);
    await this.backend.pool.askAll((engine, within) => refuseNameOn(engine, name, within, located.id), call.signal);
    const record = await this.records.of(located.id, call, { fresh: true });
    await relay(call, await this.records.during(record, { name }, call, () => send(call, located)));
  }

  /** "docker rm --link PARENT/ALIAS". */
  @Delete(':alias')
  async unlink(@Call() call: DockerCall, @Param('reference') parent: string): Promise<void> {
    if (!call.flag('link')) throw new DockerError(404, `No such container: ${call.path.replace('/containers/', '')}`);
    await proxy(call, (await this.locator.container(parent, call)).engine);
  }

  @Delete()
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const found = await this.locator.find(reference, call);
    if ('engine' in found) return this.sendAndSettle(call, found);
    if (!call.flag('force')) {
      const remedy = 'Use "docker rm --force" to free its name and ports now, and remove it when the node is back.';
      throw new DockerError(503, `Cannot remove container ${reference}: ${found.why}. ${remedy}`);
    }
    await this.backend.api.Containers.abandonContainer({ id: found.record.id }, call.internal);
    call.warn([`${found.why}; the container is removed when the node is back`]);
    call.reply(204);
  }

  private async sendAndSettle(call: DockerCall, located: Located): Promise<void> {
    const response = await send(call, located);
    await this.records.settle(await this.records.of(located.id, call), call);
    await relay(call, response);
  }
}

function send(call: DockerCall, { engine, id }: Located): Promise<EngineResponse> {
  return forward(call, engine, { path: call.path.replace(/^\/containers\/[^/]+/, `/containers/${id}`) });
}
