import { createInterface } from 'node:readline';
import { Permits } from '@skep/adapter-system';
import { ALL_XATTRS, READ_CAPABILITIES, WRITE_CAPABILITIES } from '@skep/helper-containers';
import { Interruption } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { ANSWER_END, WATCHER_SCRIPT, type WatcherVerb } from './watcher-script.ts';

const PATHS = { volumes: '/volumes', writable: '/writable', copies: '/copies', notes: '/tmp' };

/**
 * A helper with all of a backup's volumes on one node. It runs from before the pause until after it, so that no
 * container has to start while services wait. Its copies are deleted with it.
 */
export interface VolumeWatcher {
  /** The lines of the answer. See WATCHER_SCRIPT. Rejects if the helper has ended. */
  ask(verb: WatcherVerb, volumes: readonly string[]): Promise<readonly string[]>;
  /** Where the node has the volume's copy. */
  copyOf(volume: string): string;
  end(): void;
}

/** An object, so that tests without an engine can replace the helper. */
export const volumeWatchers = { start };

async function start(run: OperationRun, names: readonly string[]): Promise<VolumeWatcher> {
  const { sourceNodeId } = run.operation;
  const mountsAt = (path: string, readOnly: boolean) =>
    names.map((name, index) => ({ name, target: `${path}/${index}`, readOnly }));
  const { containerId, stdin, stdout, exited } = await run.startHelper(sourceNodeId, {
    role: 'watch',
    command: ['sh', '-c', WATCHER_SCRIPT, 'watch', ...Object.values(PATHS)],
    volumes: [...mountsAt(PATHS.volumes, true), ...mountsAt(PATHS.writable, false)],
    scratchPath: PATHS.copies,
    capabilities: [...READ_CAPABILITIES, ...WRITE_CAPABILITIES, ALL_XATTRS],
    hostUsers: true,
    isUrgent: true,
  });
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
  const node = run.node(sourceNodeId);
  const copies = await node.sourceOfMount(containerId, PATHS.copies);
  const requests = new Permits(1);
  const exchange = async (request: string): Promise<readonly string[]> => {
    stdin.write(`${request}\n`);
    const answer: string[] = [];
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      if (line.value === ANSWER_END) return answer;
      answer.push(line.value);
    }
    throw new Interruption(`the helper that watches the volumes on node ${node.name} ended (${(await exited).stderr})`);
  };
  return {
    ask: (verb, volumes) =>
      requests.hold(run.signal, () => exchange([verb, ...volumes.map((name) => names.indexOf(name))].join(' '))),
    copyOf: (volume) => `${copies}/${names.indexOf(volume)}`,
    end: () => void stdin.end(),
  };
}
