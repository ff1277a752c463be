import { Controller, Get, Post } from '@nestjs/common';
import { autolockNotImplemented, formatCluster, parseClusterUpdate, parseVersion } from '@skep/docker-api';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about } from './errors.ts';

/** The cluster's settings and join tokens. */
@Controller('swarm')
export class SwarmController {
  constructor(private readonly backend: Backend) {}

  @Get()
  async inspect(@Call() call: DockerCall): Promise<void> {
    const { Control } = this.backend.api;
    const { cluster } = await Control.getCluster({}, call.context);
    const { tokens } = await Control.getJoinTokens({}, call.context);
    const JoinTokens = { Worker: tokens.worker, Manager: tokens.manager };
    call.reply(200, { ...formatCluster(cluster, this.backend.process.raft), JoinTokens });
  }

  @Post('update')
  async update(@Call() call: DockerCall): Promise<void> {
    const { Control } = this.backend.api;
    const versionIndex = parseVersion('swarm', call.query.get('version'));
    if (call.flag('rotateManagerUnlockKey')) throw autolockNotImplemented();
    const { value: change, warnings } = parseClusterUpdate(await call.json(), this.backend.process.raft);
    const { cluster } = await Control.getCluster({}, call.context);
    await about('swarm', cluster.id, Control.updateCluster({ versionIndex, spec: change(cluster.spec) }, call.context));
    if (call.flag('rotateWorkerToken')) await Control.rotateJoinToken({ role: 'worker' }, call.context);
    if (call.flag('rotateManagerToken')) await Control.rotateJoinToken({ role: 'manager' }, call.context);
    call.warn(warnings);
    call.reply(200);
  }

  /** An empty key is Docker's answer for a cluster without autolock. Outside a cluster, the read fails. */
  @Get('unlockkey')
  async unlockKey(@Call() call: DockerCall): Promise<void> {
    await this.backend.api.Control.getCluster({}, call.context);
    call.reply(200, { UnlockKey: '' });
  }

  @Post('unlock')
  unlock(): never {
    throw autolockNotImplemented();
  }
}
