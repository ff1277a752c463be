import { Controller, Delete, Get, Post } from '@nestjs/common';
import { BodyFields, DockerError } from '@skep/docker-api';
import { createVolume, pruneVolumes, removeVolume } from '../../engine-operations/volumes/volume-changes.ts';
import { inspectVolume, listVolumeCopies } from '../../engine-operations/volumes/volume-scan.ts';
import { Call, DockerCall } from '../docker-call.ts';

/** The engines' volumes as one set. */
@Controller('volumes')
export class VolumesController {
  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const copies = await listVolumeCopies(call, call.filters(['dangling', 'driver', 'label', 'name']));
    // The first copy that the caller sees stands for its volume.
    const byName = Map.groupBy(call.visible(copies).Volumes ?? [], ({ Name }) => Name);
    call.reply(200, { ...copies, Volumes: [...byName.keys()].sort().map((name) => byName.get(name)?.[0]) });
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const body = new BodyFields(await call.json());
    if (body.object('ClusterVolumeSpec').keys.length > 0 && !['', 'local'].includes(body.text('Driver'))) {
      throw new DockerError(501, 'Create a cluster volume with "swarmctl volume create".');
    }
    call.reply(201, await createVolume(call, call.target('volume'), body));
  }

  @Get(':name')
  inspect(@Call() call: DockerCall): void {
    call.reply(200, inspectVolume(call.target('volume')));
  }

  @Delete(':name')
  async remove(@Call() call: DockerCall): Promise<void> {
    await removeVolume(call, call.target('volume'), call.flag('force'));
    call.reply(204);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    call.reply(200, await pruneVolumes(call, call.filters(['all', 'label', 'label!'])));
  }
}
