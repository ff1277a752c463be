import { RpcError } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED, PREVIOUS_RELEASE } from '@skep/store';
import { expect, it } from 'vitest';
import { withVersionCheck } from './version-check.ts';

const BOTH_WAYS = /older than Skep 0\.5\.0, so nothing was changed\. Either upgrade .* or stop all managers/;

/** A client of a cluster at this level, and the names of the calls that have reached it. */
function connect(featureLevel, others = {}) {
  const sent = [];
  const answers = {
    getCluster: () => ({ cluster: { featureLevel } }),
    ...{ getManagerStatus: () => 'status', listNodes: () => 'nodes', removeService: () => 'removed' },
    ...others,
  };
  const calls = Object.entries(answers).map(([name, answer]) => [name, async () => (sent.push(name), answer())]);
  return { sent, control: withVersionCheck({ client: () => Object.fromEntries(calls) }).client('Control') };
}

const failing = (code) => () => Promise.reject(new RpcError(code, `It is ${code}.`));

it.each([PREVIOUS_RELEASE.featureLevel, FEATURE_LEVEL_SUPPORTED + 1])('checks level %i once', async (level) => {
  const { sent, control } = connect(level);
  expect([await control.listNodes(), await control.removeService()]).toEqual(['nodes', 'removed']);
  expect(sent).toEqual(['listNodes', 'getCluster', 'removeService']);
});

it.each([
  [PREVIOUS_RELEASE.featureLevel - 1, BOTH_WAYS],
  [FEATURE_LEVEL_SUPPORTED + 2, 'This swarmctl is too old for the cluster.'],
])('refuses a cluster at level %i before it sends a write', async (level, error) => {
  const { sent, control } = connect(level);
  await expect(control.removeService()).rejects.toThrow(error);
  await expect(control.listNodes()).rejects.toThrow(error);
  expect(sent).not.toContain('removeService');
  expect(await control.getManagerStatus()).toBe('status');
});

it('explains a call that an old manager lacks', async () => {
  await expect(connect(6, { listNodes: failing('unimplemented') }).control.listNodes()).rejects.toThrow(BOTH_WAYS);
});

it("leaves a manager that cannot answer to the command's own call", async () => {
  const { control } = connect(6, { getCluster: failing('unavailable'), removeService: failing('not-found') });
  await expect(control.removeService()).rejects.toThrow('It is not-found.');
});
