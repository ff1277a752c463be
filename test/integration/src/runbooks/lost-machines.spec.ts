// The second test continues with the cluster that the first has left.
import { afterAll, beforeAll, it } from 'vitest';
import { BOTH, deploySite, follow, ONE_SURVIVES, pageOf, shows } from './notes-site.ts';
import { RunbookLab } from './runbook-lab.ts';

let site: RunbookLab;

beforeAll(async () => {
  const machines = ['s1', 's2', 's3', 's4'];
  site = await RunbookLab.create('it-runbooks', machines);
  await Promise.all(machines.map((name) => site.install(name)));
  await deploySite(site, 3);
  await site.run('swarmctl cluster backup --passphrase-file state-passphrase first.backup');
});

afterAll(() => site?.lab.destroy());

it('"A machine is lost" ends with the site serving its rows', async () => {
  await site.lab.crash('s3');
  await follow(site, pageOf('lost-machine'));
});

it('"All managers are lost" does so if one survives', async () => {
  await Promise.all(['s2', 's4'].map((name) => site.lab.crash(name)));
  await shows(site, 'swarmctl status', /The cluster has no leader/);
  await follow(site, ONE_SURVIVES);
  await shows(site, 'swarmctl node ls', /^(?=.*Ready).*Down.*Down/s);
  await follow(site, BOTH, ['s2', 's4']);
});
