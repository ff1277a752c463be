import { Controller, Get } from '@nestjs/common';
import { DISK_USAGE_TYPES, type DiskUsage, DockerError, poolDiskUsage } from '@skep/docker-api';
import { visibleAnswer } from '../access/visibility.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { askPatiently } from './ask-patiently.ts';

/** `docker system df`. */
@Controller('system/df')
export class DiskUsageController {
  constructor(private readonly backend: Backend) {}

  @Get()
  async get(@Call() call: DockerCall): Promise<void> {
    const { query, apiMinor } = call;
    const types = apiMinor < 42 ? [] : query.getAll('type');
    const unknown = types.find((type) => !DISK_USAGE_TYPES.includes(type));
    if (unknown !== undefined) throw new DockerError(400, `unknown object type: ${unknown}`);
    const { pool, images } = this.backend.cluster;
    const { answers, silent } = await askPatiently(pool, call, (engine, signal) =>
      engine.json<DiskUsage>({ path: '/system/df', query, apiMinor, signal }),
    );
    const lists = answers.map(({ engine, value }) => ({ engine, value: value.Images ?? [] }));
    const { inventory } = await images.catalog.combine({ answers: lists, silent }, call.signal);
    const usages = answers.map(({ value }) => value);
    call.reply(200, visibleAnswer(call.principal, 'diskUsage', poolDiskUsage(usages, inventory, { types, apiMinor })));
  }
}
