import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import type { GetSecretResponse, Secret } from '@skep/contracts';
import { FILE_FILTERS, fileFilter, formatFile, parseFileSpec, parseVersion } from '@skep/docker-api';
import { allPages, filterInSlices } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about, explainImmutable, refuseInUse } from './errors.ts';
import { asFileUpdate, withVersionLabel } from './file-versions.ts';
import { ListWriter } from './list-writer.ts';

@Controller('secrets')
export class SecretsController {
  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const matches = fileFilter(call.filters(FILE_FILTERS));
    const pages = await allPages((page) => call.api.Control.listSecrets(page, call.context));
    const all = pages.flatMap(({ secrets }) => secrets);
    await new ListWriter<Secret>().reply(call, await filterInSlices(all, matches), formatFile);
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    call.reply(200, formatFile((await this.get(call, reference)).secret));
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { value, warnings } = parseFileSpec(await call.json());
    const spec = (await withVersionLabel(call, 'secret', value)) ?? value;
    const { secret } = await about('secret', spec.annotations.name, Control.createSecret({ spec }, call.context));
    call.warn(warnings);
    call.reply(201, { ID: secret.id });
  }

  @Post(':reference/update')
  async update(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const versionIndex = parseVersion('secret', call.query.get('version'));
    const { value, warnings } = parseFileSpec(await call.json());
    const spec = await asFileUpdate(call, 'secret', value);
    const request = { secretId: (await this.get(call, reference)).secret.id, versionIndex, spec };
    await about('secret', reference, call.api.Control.updateSecret(request, call.context)).catch(explainImmutable);
    call.warn(warnings);
    call.reply(200);
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { secret, services } = await this.get(call, reference);
    refuseInUse('secret', secret.spec.annotations.name, services);
    await about('secret', reference, call.api.Control.removeSecret({ reference: secret.id }, call.context));
    call.reply(204);
  }

  private get(call: DockerCall, reference: string): Promise<GetSecretResponse> {
    return about('secret', reference, call.api.Control.getSecret({ reference }, call.context));
  }
}
