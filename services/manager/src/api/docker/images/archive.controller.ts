import { Readable } from 'node:stream';
import { Controller, Get, Param, Post } from '@nestjs/common';
import type { EngineResponse } from '@skep/adapter-docker/client';
import { recordNames } from '../../engine-operations/images/image-names.ts';
import { prepareSave } from '../../engine-operations/images/transfers.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy } from '../proxy.ts';
import { relayProgress } from './progress-relay.ts';

/** `docker load` and `docker save`. */
@Controller('images')
export class ArchiveController {
  @Post('load')
  async load(@Call() call: DockerCall): Promise<void> {
    const { pool } = call.cluster;
    const { nodeHint, signal } = call;
    const engine = await (nodeHint === undefined ? pool.anyEngine(signal) : pool.reach(nodeHint, signal));
    await relayProgress(call, engine, await sendArchive(call, engine), {
      onMessage: async ({ stream = '' }) => {
        const name = /^Loaded image: ([^\s@]+)\s*$/.exec(stream)?.[1];
        if (name === undefined) return;
        call.objectName ||= name;
        await recordNames(call, engine, { names: [name] });
      },
    });
  }

  @Get(['get', ':reference/get'])
  async save(@Call() call: DockerCall, @Param('reference') reference?: string): Promise<void> {
    const { engine, references } = await prepareSave(call, reference ? [reference] : call.queryList('names'));
    const query = new URLSearchParams([...call.query].filter(([name]) => name !== 'names'));
    for (const name of references) query.append('names', name);
    await proxy(call, engine, { path: '/images/get', query });
  }
}

/** Rejects with the reason if the archive is refused on its way to the engine. */
function sendArchive(call: DockerCall, engine: NodeEngine): Promise<EngineResponse> {
  const archive = call.target('archive');
  if (archive === undefined) return forward(call, engine);
  const refusal = Promise.withResolvers<never>();
  const body = Readable.from(archive, { objectMode: false }).once('error', (error) => {
    call.request.resume();
    refusal.reject(error);
  });
  // Some engines send the head of their response before they have read the archive.
  const isSent = new Promise((resolve) => body.once('end', resolve));
  const answered = forward(call, engine, { body }).then(async (response) => {
    if (response.message.on('error', () => undefined).statusCode === 200) await isSent;
    return response;
  });
  return Promise.race([refusal.promise, answered]);
}
