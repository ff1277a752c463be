import { Controller, Get, Param } from '@nestjs/common';
import { DockerError } from '@skep/docker-api';
import { timeoutSignal } from '@skep/ports';
import { isOwnName } from '../../../engines/images/image-supply.ts';
import { Call, DockerCall } from '../docker-call.ts';

/** A registry that is slower counts as one that does not answer, and clients go on without a digest. */
const DEADLINE_MS = 10_000;

/** An engine asks the registry, so that its mirrors, proxies and certificates apply. */
@Controller('distribution')
export class DistributionController {
  /** As with ResolveImage, only manager nodes receive credentials. */
  @Get(':name/json')
  async inspect(@Call() call: DockerCall, @Param('name') name: string): Promise<void> {
    const { pool, images } = call.cluster;
    // Clients would pin the service to whatever a registry has under this name.
    if (isOwnName(await images.catalog.recordOf(name, call.signal))) {
      throw new DockerError(404, `image ${name} was built or loaded in the cluster, and has no digest in a registry`);
    }
    const fallback = await pool.anyEngine(call.signal);
    const manager = pool.engines().find(({ node }) => node.role === 'manager');
    const auth = call.headers['x-registry-auth'];
    const headers = manager === undefined || auth === undefined ? {} : { 'x-registry-auth': auth };
    const signal = AbortSignal.any([call.signal, timeoutSignal(DEADLINE_MS)]);
    call.reply(200, await (manager ?? fallback).json({ path: call.path, headers, signal }));
  }
}
