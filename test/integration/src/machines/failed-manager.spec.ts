import { eventually } from '@skep/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { copyDeb } from '../packages.ts';
import type { SuiteMachine } from '../suite-machine.ts';
import { DataCentre } from './data-centre.ts';

let centre: DataCentre;
let server: SuiteMachine;

beforeAll(async () => {
  centre = await DataCentre.create(copyDeb);
  server = await centre.rent('s1', 1);
  expect(await centre.swarmctl('node add --package /mnt/dist admin@10.77.0.1')).toMatchObject({ code: 0 });
});
afterAll(() => centre.destroy());

const untilStatus = (expected) =>
  eventually(async () => expect(await centre.swarmctl('status')).toMatchObject(expected), {
    what: 'the answer of status',
    timeoutMs: 90_000,
    intervalMs: 1_000,
  });

it.each([
  {
    what: 'an invalid setting',
    fault: 'echo SKEP_LOG_LEVEL=loud > /etc/skep/manager.env',
    said: /Invalid value "loud".*Correct \/etc\/skep\/manager\.env/,
    remedy: 'rm /etc/skep/manager.env; systemctl restart skep-manager',
  },
  {
    what: 'a port that is taken',
    fault: `systemd-run --unit holder /usr/lib/skep/bin/node -e 'net.createServer((c) => c.destroy()).listen(2377)'
      until ss -Hltn | grep -q :2377; do sleep 0.1; done`,
    said: /2377.*Stop the program that has the port/,
    remedy: 'systemctl stop holder',
  },
])('status on a laptop names $what, which keeps the manager from starting', async ({ fault, said, remedy }) => {
  await server.run(`systemctl stop skep-manager; ${fault}; systemctl start skep-manager`);
  await untilStatus({ code: 4, stderr: expect.stringMatching(said) });
  await server.run(remedy);
  await untilStatus({ code: 0 });
  await server.run('test ! -e /run/skep/manager.problem');
});
