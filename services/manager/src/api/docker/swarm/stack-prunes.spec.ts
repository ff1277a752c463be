import { EventEmitter } from 'node:events';
import { STACK_LABEL } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { followPrunes, notePruneList, removeOrRetire, stagedReleaseOf } from './stack-prunes.ts';
import { StagedRelease } from './staged-release.ts';

const named = (name) => aService({ spec: { annotations: { name, labels: { [STACK_LABEL]: 'shop' } } } });
const [service, db] = [named('shop_web'), named('shop_db')];
const REQUESTS = {
  ping: ['HEAD', '/_ping'],
  info: ['GET', '/info'],
  list: ['GET', '/services'],
  remove: ['DELETE', '/services/web'],
  create: ['POST', '/services/create'],
  update: ['POST', '/services/db/update'],
  refused: ['POST', '/services/create', 409],
};

afterEach(() => vi.restoreAllMocks());

// A bar closes the connection. The last ping is the user's next command.
it.each([
  ['ping info list remove list create update | ping', 'retire stage stage flush commit'],
  ['ping info list remove list create | ping', 'retire stage discard'],
  ['ping info list remove list create | update | ping', 'retire stage stage flush commit'],
  ['ping info | list | remove | list update | create | ping', 'retire stage flush stage flush commit'],
  ['ping info list remove list update refused | ping', 'retire stage stage discard'],
  ['ping info | list remove | ping', 'retire discard'],
  ['ping info | ping list remove | ping', 'remove'],
  ['ping info list remove list update | ping create', 'retire stage flush commit write'],
])('takes the requests "%s" for "%s"', async (requests, expected) => {
  const steps = [];
  const note = (step) => async () => void steps.push(step);
  const release = Object.fromEntries(['retire', 'flush', 'commit', 'discard'].map((step) => [step, note(step)]));
  vi.spyOn(StagedRelease, 'begin').mockResolvedValue({ ...release, stack: 'shop' });
  for (const names of requests.split(' | ')) {
    const socket = new EventEmitter();
    for (const [method, path, statusCode = 200] of names.split(' ').map((name) => REQUESTS[name])) {
      const call = {
        ...{ method, path, query: new URLSearchParams({ filters: `${STACK_LABEL}=shop` }) },
        ...{ request: { socket }, response: { writableEnded: true, statusCode }, signal: new AbortController().signal },
        headers: { 'user-agent': 'Docker-Client/29' },
        context: { caller: { kind: 'local' } },
        api: { Control: { getService: async () => ({ service }), removeService: note('remove') } },
      };
      await followPrunes(call);
      if (path === '/services') notePruneList(call, [service, db]);
      if (method === 'DELETE') await removeOrRetire(call, 'shop_web');
      const { spec } = path.endsWith('update') ? db : named('shop_front');
      if (method === 'POST') steps.push((await stagedReleaseOf(call, spec)) ? 'stage' : 'write');
    }
    socket.emit('close');
  }
  expect(steps.join(' ')).toBe(expected);
});
