import { STACK_LABEL } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { anOperation } from '../../../testing/fake-leader.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager, requests;
const run = (...args) => runCommandLine(['--host', manager.address, ...args]);
const upgradeOf = (stack, fields) => ({
  ...{ id: stack, user: '', isScheduled: false, takesBackup: true, restoresOnFailure: false, timeoutMs: 0 },
  ...{ phase: 'fetching', startedAtMs: 0, ownsMaintenance: false, summary: 'So it ended.', error: '' },
  changes: [{ service: `${stack}_web`, before: 'app:1@sha256:aa', after: 'app:1@sha256:bb', platforms: [] }],
  ...fields,
});

/** For each stack: an upgrade's outcome, an error, or undefined if nothing is newer. */
function answerWith(outcomes) {
  const labelled = (stack) => ({ annotations: { name: `${stack}_web`, labels: { [STACK_LABEL]: stack } } });
  for (const id of Object.keys(outcomes)) manager.services.set(id, aService({ id, spec: labelled(id) }));
  const ended = (stack) => anOperation({ ...upgradeOf(stack), phase: 'ended', outcome: outcomes[stack] });
  manager.serveStacks({ getOperation: async ({ stack, id }) => (id === '' ? {} : { operation: ended(stack) }) });
  manager.upgrades = {
    upgradeStack: async (request) => {
      requests.push(request);
      const outcome = outcomes[request.stack];
      if (outcome instanceof Error) throw outcome;
      return { warnings: [], ...(outcome && { upgrade: upgradeOf(request.stack) }) };
    },
  };
}

beforeEach(async () => {
  manager = await FakeManager.start();
  requests = [];
});
afterEach(() => manager.stop());

describe('stack upgrade', () => {
  it.each([
    ['succeeded', 0],
    ['not-started', 1],
    ['rolled-back', 3],
    ['restored', 3],
    ['stopped', 3],
  ])('ends the outcome %s with the code %d', async (outcome, code) => {
    answerWith({ shop: outcome });
    const result = await run('stack', 'upgrade', '--restore-on-failure', 'shop');
    expect([result.code, result.out + result.err]).toEqual([code, expect.stringContaining('So it ended.')]);
    expect(requests).toMatchObject([{ restoreOnFailure: true, withoutBackup: false, validateOnly: false }]);
  });

  it('gives every stack its turn, and ends with a table', async () => {
    answerWith({
      a: new RpcError('failed-precondition', 'No repository.'),
      b: 'restored',
      c: 'succeeded',
      d: undefined,
    });
    const { code, out, err } = await run('stack', 'upgrade', '--all');
    expect(out).toMatch(/\na +not started.*\nb +failed, restored +web.*\nc +upgraded +web.*\nd +up to date/);
    expect([code, err]).toEqual([3, expect.stringMatching(/a: No repository[^]*Not upgraded: a, b/)]);
  });

  it.each([['--no-backup --restore-on-failure shop'], ['--all shop'], ['--all --service web']])(
    'refuses %s',
    async (flags) => {
      answerWith({});
      expect([(await run('stack', 'upgrade', ...flags.split(' '))).code, requests]).toEqual([2, []]);
    },
  );
});

it('lists an image that could not be checked as unknown, and not as outdated', async () => {
  const updates = [
    { stack: 'shop', service: 'shop_db', tag: 'pg:17', sinceAtMs: 1, note: '' },
    { stack: '', service: 'web', tag: 'app:1', note: 'No answer.' },
  ];
  manager.upgrades = { listImageUpdates: async () => ({ updates, currentCount: 2 }) };
  expect((await run('image', 'outdated')).out).toMatch(/\n- +web +app:1 +unknown +No answer\./);
  expect(await run('image', 'outdated', '-q')).toMatchObject({ code: 0, out: 'shop_db\n' });
});
