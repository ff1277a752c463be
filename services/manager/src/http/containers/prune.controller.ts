import { Controller, Post } from '@nestjs/common';
import { type ContainerSummary, containerPruneFilter } from '@skep/docker-api';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { removeIfUnused } from './removal.ts';

const STOPPED = JSON.stringify({ status: ['created', 'exited', 'dead'] });

/** Removes stopped containers one by one, because no filter makes an engine's own prune spare those of tasks. */
@Controller('containers')
export class ContainerPruneController {
  constructor(private readonly backend: Backend) {}

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const { pool, process } = this.backend;
    const isSelected = containerPruneFilter(call.filters(['label', 'label!', 'until']), process.clock.wallTimeMs());
    const removed: ContainerSummary[] = [];
    // Measuring containers can take minutes, so a quick request finds the nodes that answer.
    const { answers, silent } = await pool.askAll(
      (engine, within) => engine.json({ path: '/version', signal: within }),
      call.signal,
    );
    const { signal } = call;
    await Promise.all(
      answers.map(async ({ engine }) => {
        const query = { size: '1', filters: STOPPED };
        for (const container of await engine.json<ContainerSummary[]>({ path: '/containers/json', query, signal })) {
          if (isSelected(container) && (await removeIfUnused(engine, `/containers/${container.Id}`, signal)))
            removed.push(container);
        }
      }),
    );
    call.warn(silent.map(({ warning }) => warning));
    call.reply(200, {
      ContainersDeleted: removed.length === 0 ? null : removed.map(({ Id }) => Id),
      SpaceReclaimed: removed.reduce((sum, { SizeRw = 0 }) => sum + Math.max(SizeRw, 0), 0),
    });
  }
}
