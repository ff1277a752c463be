import { Controller, Delete, Get, Head, Post, Put } from '@nestjs/common';
import type { EngineResponse } from '@skep/adapter-docker/client';
import { CONTAINER_FILTERS, DockerError, parseContainerName } from '@skep/docker-api';
import { createContainer } from '../../engine-operations/containers/create-container.ts';
import {
  abandonContainer,
  changeContainer,
  pruneContainers,
  renameContainer,
  settleAfterWait,
  startContainer,
} from '../../engine-operations/containers/lifecycle.ts';
import { inspectContainer, listContainers } from '../../engine-operations/containers/listing.ts';
import { isRunningTask } from '../../engine-operations/containers/task-containers.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy, relay } from '../proxy.ts';

const ATTACH_PAUSE_MS = 100;

const ofContainer = (...actions: string[]): string[] => actions.map((action) => `:reference/${action}`);

/** The containers of all nodes, tasks' containers included. */
@Controller('containers')
export class ContainersController {
  @Get('json')
  async list(@Call() call: DockerCall): Promise<void> {
    const limit = parseLimit(call.query.get('limit') ?? '');
    const entries = await listContainers(call, {
      filters: call.filters(CONTAINER_FILTERS),
      bounds: call.target('listBounds'),
      all: call.flag('all') || limit > 0,
      size: call.flag('size'),
      // The limit counts only what the caller sees.
      limit: call.isLimitedToStacks ? 0 : limit,
    });
    call.reply(200, limit > 0 ? call.visible(entries).slice(0, limit) : entries);
  }

  @Get(':reference/json')
  async inspect(@Call() call: DockerCall): Promise<void> {
    call.reply(200, await inspectContainer(call, call.target('containerOrRecord'), call.query));
  }

  @Get(':reference/top')
  async top(@Call() call: DockerCall): Promise<void> {
    const { engine, id } = call.target('container');
    const { query, apiMinor, signal } = call;
    call.reply(200, await engine.json({ path: `/containers/${id}/top`, query, apiMinor, signal }));
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const created = await createContainer(call, call.target('newContainer'));
    call.objectName ||= created.Id.slice(0, 12);
    call.reply(201, created);
  }

  @Post(':reference/start')
  async start(@Call() call: DockerCall): Promise<void> {
    const located = call.target('container');
    if (await isRunningTask(call, located)) return call.reply(304);
    await relay(call, await startContainer(call, located, () => send(call)));
  }

  /** A task is only stopped. Its restart policy then starts a new one. */
  @Post(':reference/restart')
  async restart(@Call() call: DockerCall): Promise<void> {
    const located = call.target('container');
    const answer = (await isRunningTask(call, located))
      ? forward(call, located.engine, { path: `/containers/${located.id}/stop` })
      : startContainer(call, located, () => send(call));
    await relay(call, await answer);
  }

  @Post(ofContainer('stop', 'kill'))
  async change(@Call() call: DockerCall): Promise<void> {
    await relay(call, await changeContainer(call, call.target('container'), () => send(call)));
  }

  @Post(':reference/update')
  async update(@Call() call: DockerCall): Promise<void> {
    const located = call.target('container');
    const changes = { path: `/containers/${located.id}/update`, json: (await call.json()) ?? {} };
    await relay(call, await changeContainer(call, located, () => forward(call, located.engine, changes)));
  }

  /**
   * docker-py loses what arrives together with the response's head. Past output would follow at once, so it is held
   * back to let the client read the head.
   */
  @Post(':reference/attach')
  async attach(@Call() call: DockerCall): Promise<void> {
    const pause = (): Promise<void> => call.process.clock.sleep(ATTACH_PAUSE_MS, call.signal);
    await relay(call, await send(call), call.flag('logs') ? { afterHead: pause } : {});
  }

  /** The body tells the client that the container has ended. "docker run" exits when it arrives. */
  @Post(':reference/wait')
  async wait(@Call() call: DockerCall): Promise<void> {
    const isRemoved = call.query.get('condition') === 'removed';
    await relay(call, await send(call), {
      beforeBody: () => settleAfterWait(call, call.target('container'), isRemoved),
    });
  }

  @Post(':reference/rename')
  async rename(@Call() call: DockerCall): Promise<void> {
    const name = parseContainerName(call.query.get('name') ?? '');
    await relay(call, await renameContainer(call, call.target('container'), name, () => send(call)));
  }

  @Delete(':reference/:alias')
  unlink(@Call() call: DockerCall): Promise<void> {
    return proxy(call, call.target('container').engine);
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall): Promise<void> {
    const found = call.target('containerOrRecord');
    if ('engine' in found) return relay(call, await changeContainer(call, found, () => send(call, found)));
    await abandonContainer(call, found, call.flag('force'));
    call.reply(204);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    call.reply(200, await pruneContainers(call, call.filters(['label', 'label!', 'until'])));
  }

  // The other endpoints concern one engine alone, and are forwarded to it unchanged.

  @Get(ofContainer('logs', 'stats', 'changes', 'export', 'archive', 'attach/ws'))
  async get(@Call() call: DockerCall): Promise<void> {
    await relay(call, await send(call));
  }

  @Post(ofContainer('pause', 'unpause', 'resize'))
  async post(@Call() call: DockerCall): Promise<void> {
    await relay(call, await send(call));
  }

  @Head(':reference/archive')
  async head(@Call() call: DockerCall): Promise<void> {
    await relay(call, await send(call));
  }

  @Put(':reference/archive')
  async put(@Call() call: DockerCall): Promise<void> {
    await relay(call, await send(call));
  }
}

/** Forwards the request with the ID that was checked, because a name could mean another container by now. */
function send(call: DockerCall, { engine, id } = call.target('container')): Promise<EngineResponse> {
  return forward(call, engine, { path: call.path.replace(/^\/containers\/[^/]+/, `/containers/${id}`) });
}

function parseLimit(text: string): number {
  if (!/^(-?\d{1,9})?$/.test(text)) throw new DockerError(400, `invalid limit "${text}": expected an integer`);
  return Number(text);
}
