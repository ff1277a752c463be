import { Controller, Get, Param, Post } from '@nestjs/common';
import { pulledReference } from '@skep/docker-api';
import { recordNames } from '../../engine-operations/images/image-names.ts';
import { engineToPull, preparePush, pullElsewhere } from '../../engine-operations/images/transfers.ts';
import { imagePath } from '../../../engines/pool/engine-images.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy } from '../proxy.ts';
import { relayProgress } from './progress-relay.ts';

/** Requests that reach a registry. An engine makes them, so that its mirrors, proxies and certificates apply. */
@Controller()
export class RegistryController {
  @Post('auth')
  async login(@Call() call: DockerCall): Promise<void> {
    return proxy(call, await call.cluster.pool.anyEngine(call.signal));
  }

  @Get('images/search')
  async search(@Call() call: DockerCall): Promise<void> {
    return proxy(call, await call.cluster.pool.anyEngine(call.signal));
  }

  @Post('images/create')
  create(@Call() call: DockerCall): Promise<void> {
    return call.query.get('fromImage') ? pull(call) : importImage(call);
  }

  @Post('images/:reference/push')
  async push(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { engine, onSuccess } = await preparePush(call, reference, call.query.get('tag') ?? '');
    await relayProgress(call, engine, await forward(call, engine, { path: imagePath(reference, '/push') }), {
      onSuccess,
    });
  }
}

async function pull(call: DockerCall): Promise<void> {
  const { query, apiMinor } = call;
  const { repository, name } = pulledReference(query);
  const engine = await engineToPull(call, name);
  const names = new Set(name === undefined ? [] : [name]);
  await relayProgress(call, engine, await forward(call, engine), {
    onMessage: ({ status, id }) => {
      if (name === undefined && id && status?.startsWith('Pulling from ')) names.add(`${repository}:${id}`);
    },
    onSuccess: async () => {
      if (name?.includes('@') !== true) return recordNames(call, engine, { names: [...names], inRegistry: true });
      const headers = { 'x-registry-auth': call.headers['x-registry-auth'] ?? '' };
      const request = { method: 'POST', path: '/images/create', query, headers, apiMinor };
      for (const warning of await pullElsewhere(call, engine, request)) {
        await call.write(`${JSON.stringify({ status: `Not pulled: ${warning}` })}\r\n`);
      }
    },
  });
}

async function importImage(call: DockerCall): Promise<void> {
  const name = call.target('imageName');
  const engine = await call.cluster.pool.anyEngine(call.signal);
  await relayProgress(call, engine, await forward(call, engine), {
    onMessage: async ({ status = '' }) => {
      if (name === undefined || !/^sha256:[0-9a-f]{64}$/.test(status)) return;
      await recordNames(call, engine, { names: [name], imageId: status });
    },
  });
}
