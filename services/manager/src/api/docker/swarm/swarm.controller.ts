import { finished } from 'node:stream/promises';
import { Controller, Get, Post } from '@nestjs/common';
import {
  asksForRotation,
  DockerError,
  formatCluster,
  parseClusterUpdate,
  parseSwarmUnlock,
  parseVersion,
} from '@skep/docker-api';
import { Call, DockerCall } from '../docker-call.ts';
import { about, hasCode } from './errors.ts';
import { issuerOf } from './issuers.ts';

/** The cluster's settings, join tokens and unlock key. */
@Controller('swarm')
export class SwarmController {
  @Get()
  async inspect(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { cluster } = await Control.getCluster({}, call.context);
    // The RPC would refuse anyone else.
    const { tokens } = call.principal.role === 'admin' ? await Control.getJoinTokens({}, call.context) : {};
    const JoinTokens = { Worker: tokens?.worker ?? '', Manager: tokens?.manager ?? '' };
    call.reply(200, { ...formatCluster(cluster, call.process.raft, issuerOf), JoinTokens });
  }

  @Post('update')
  async update(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const versionIndex = parseVersion('swarm', call.query.get('version'));
    const body = await call.json();
    const { value, warnings } = parseClusterUpdate(body, call.process.raft);
    const { cluster } = await Control.getCluster({}, call.context);
    await about(
      'swarm',
      cluster.id,
      Control.updateCluster({ versionIndex, spec: value.change(cluster.spec) }, call.context),
    );
    if (asksForRotation(body, cluster)) await Control.rotateRoot({}, call.context);
    if (call.flag('rotateWorkerToken')) await Control.rotateJoinToken({ role: 'worker' }, call.context);
    if (call.flag('rotateManagerToken')) await Control.rotateJoinToken({ role: 'manager' }, call.context);
    const isOn = cluster.autolock?.enabled === true;
    const wantsOn = value.autolock ?? isOn;
    const rotates = wantsOn && call.flag('rotateManagerUnlockKey');
    if (wantsOn !== isOn || rotates) {
      await Control.updateAutolock({ action: !wantsOn ? 'disable' : isOn ? 'rotate' : 'enable' }, call.context);
    }
    call.warn(warnings);
    call.reply(200);
  }

  /** An empty key is Docker's answer for a cluster without autolock. A new key takes effect once it has been sent. */
  @Get('unlockkey')
  async unlockKey(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { unlockKey, pending } = await Control.getUnlockKey({}, call.context);
    call.reply(200, { UnlockKey: unlockKey });
    if (!pending) return;
    try {
      await finished(call.response);
      // The client may have hung up by now.
      await Control.confirmUnlockKey({ unlockKey }, { ...call.context, signal: new AbortController().signal });
    } catch (error) {
      call.process.logger.warn('unlock-key-not-confirmed', { error });
    }
  }

  @Post('unlock')
  async unlock(@Call() call: DockerCall): Promise<void> {
    const { localNode, isLocked } = call.process;
    const unlockKey = parseSwarmUnlock(await call.json());
    if (!isLocked()) throw new DockerError(409, 'swarm is not locked');
    await localNode.unlock({ unlockKey }, call.context).catch((error: unknown) => {
      if (!hasCode(error, 'invalid-argument')) throw error;
      throw new DockerError(401, `swarm could not be unlocked: invalid key provided. ${error.message}`);
    });
    call.reply(200);
  }
}
