import { setImmediate as nextTurn } from 'node:timers/promises';
import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import type { GetConfigResponse } from '@skep/contracts';
import { FILE_FILTERS, fileFilter, formatFile, parseFileSpec, parseVersion } from '@skep/docker-api';
import { allPages, filterInSlices } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about, explainImmutable, hasCode, refuseInUse } from './errors.ts';
import { asFileUpdate, withVersionLabel } from './file-versions.ts';

@Controller('configs')
export class ConfigsController {
  /** Docker's list has the data, which Skep's leaves out. Configs are large, so they are sent one at a time. */
  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const matches = fileFilter(call.filters(FILE_FILTERS));
    const pages = await allPages((page) => Control.listConfigs(page, call.context));
    const all = pages.flatMap(({ configs }) => configs);
    call.startStream('application/json');
    await call.write('[');
    let separator = '';
    for (const { id } of await filterInSlices(all, matches)) {
      try {
        const { config } = await Control.getConfig({ reference: id, stale: true }, call.context);
        await Promise.all([call.write(separator + JSON.stringify(formatFile(config))), nextTurn()]);
        separator = ',';
      } catch (error) {
        if (!hasCode(error, 'not-found')) throw error;
      }
    }
    call.response.end(']\n');
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    call.reply(200, formatFile((await this.get(call, reference)).config));
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { value, warnings } = parseFileSpec(await call.json());
    const spec = (await withVersionLabel(call, 'config', value)) ?? value;
    const { config } = await about('config', spec.annotations.name, Control.createConfig({ spec }, call.context));
    call.warn(warnings);
    call.reply(201, { ID: config.id });
  }

  @Post(':reference/update')
  async update(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const versionIndex = parseVersion('config', call.query.get('version'));
    const { value, warnings } = parseFileSpec(await call.json());
    const spec = await asFileUpdate(call, 'config', value);
    const request = { configId: (await this.get(call, reference)).config.id, versionIndex, spec };
    await about('config', reference, call.api.Control.updateConfig(request, call.context)).catch(explainImmutable);
    call.warn(warnings);
    call.reply(200);
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { config, services } = await this.get(call, reference);
    refuseInUse('config', config.spec.annotations.name, services);
    await about('config', reference, call.api.Control.removeConfig({ reference: config.id }, call.context));
    call.reply(204);
  }

  private get(call: DockerCall, reference: string): Promise<GetConfigResponse> {
    return about('config', reference, call.api.Control.getConfig({ reference }, call.context));
  }
}
