import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { ServiceWatch } from './service-watch.ts';

it.each([false, true])('warns once of a success that answers ever more 5xx, with quiet %s', async (quiet) => {
  const service = aService({ spec: { annotations: { name: 'web' } } });
  const state = { serviceId: service.id, verdict: 'succeeded', message: 'converged', warnings: [] };
  let [count, printed] = [0, ''];
  const judgeServices = async () => ({ states: [{ ...state, answersWarning: `${(count += 5)} failed` }] });
  const err = { isTty: false, write: (text) => (printed += text) };
  const watch = new ServiceWatch({ control: { judgeServices } }, [{ service }], { quiet }, { err, now: () => 0 });
  await watch.look([{ service }], 0);
  await watch.look([{ service }], 0);
  expect(printed.match(/.*warning.*/g)).toEqual(['web: warning: 5 failed; see "swarmctl route errors"']);
});
