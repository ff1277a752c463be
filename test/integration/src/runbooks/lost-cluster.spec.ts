import { afterAll, beforeAll, expect, it } from 'vitest';
import { BALLAST_MIB, BOTH, deploySite, follow, NONE_SURVIVES, shows } from './notes-site.ts';
import { RunbookLab } from './runbook-lab.ts';

let site: RunbookLab;

beforeAll(async () => {
  const machines = ['s1', 's6'];
  site = await RunbookLab.create('it-lost-cluster', machines);
  await Promise.all(machines.map((name) => site.install(name)));
  await deploySite(site, 1);
});

afterAll(() => site?.lab.destroy());

it('a backup has the common layers of the images once', async () => {
  const said = await site.run('swarmctl cluster backup --passphrase-file state-passphrase first.backup');
  expect(said).toMatch(/The backup repository has .*the project files of service notes_web/);
  expect(said).not.toContain('warning');
  const sizeMiB = Number.parseInt(await site.run('du --summarize --apparent-size -m repository'));
  expect(sizeMiB).toBeGreaterThan(BALLAST_MIB);
  expect(sizeMiB).toBeLessThan(2 * BALLAST_MIB);
});

it('"All managers are lost" ends with the site serving its rows, from the repository alone', async () => {
  const soon = new Date(Date.now() + 10_000).getUTCSeconds();
  await site.run(
    `swarmctl cluster update --backup-state-schedule '${soon} * * * * *' ` +
      '--backup-state-passphrase-secret state-passphrase',
  );
  await shows(site, 'swarmctl cluster inspect --pretty', /Last state backup: +\d/);
  await site.lab.crash('s1');
  await follow(site, NONE_SURVIVES);
  await site.run('echo 10.0.0.6 > dns');
  await shows(site, 'swarmctl node ls', /^(?=.*Ready).*Down/s);
  await follow(site, BOTH, ['s1']);
});
