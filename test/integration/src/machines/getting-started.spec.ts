import { cpSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DataCentre } from './data-centre.ts';
import { needsPackages } from '../needs-packages.ts';
import { CHECKOUT, copyDeb } from '../packages.ts';
import { normalise, patternOf, stepsOf } from '../page-steps.ts';
import type { SuiteMachine } from '../suite-machine.ts';
import { buildTutorialImages, NEEDS_PROGRAMS } from './tutorial-images.ts';

const PAGE = readFileSync(`${CHECKOUT}/docs/getting-started.md`, 'utf8').replaceAll('192.0.2.10', '10.77.0.1');
const steps = stepsOf(PAGE, ['console']);

describe('docs/getting-started.md', { ...NEEDS_PROGRAMS, ...(await needsPackages(['systemd-container'])) }, () => {
  let centre: DataCentre;
  let server: SuiteMachine;
  let importImages = '';
  let directory = '/root/skep';

  beforeAll(async () => {
    centre = await DataCentre.create(copyDeb);
    cpSync(`${CHECKOUT}/docs/examples`, `${centre.shared}/examples`, { recursive: true });
    [server, importImages] = await Promise.all([centre.rent('s1', 1), buildTutorialImages(centre.shared, '/mnt')]);
    // Its greeting would be part of what "ssh" prints.
    await server.run('rm /home/admin/.bashrc');
    // A checkout in which the packages have been built.
    await centre.laptop.run(`echo '127.0.1.1 laptop' >> /etc/hosts
      mkdir -p ${directory}; cd ${directory}; mkdir docs deploy
      cp -r /mnt/examples docs; ln -s /mnt/dist deploy/dist`);
  }, 1_200_000);

  afterAll(() => centre?.destroy());

  it('goes from an empty server to a verified backup and a rollback', () => {
    const commands = steps.map(({ command }) => command).join('\n');
    expect(commands).toMatch(/node add.*stack deploy.*https:.*stack verify.*stack rollback --with-data.*stack rm/s);
  });

  // Each step continues from the state that the previous one left.
  it.for(steps.map((step) => [step.command, step] as const))('%s', async ([, { command, output }]) => {
    const script = `exec 2>&1; set -o pipefail; cd ${directory}; ${command}\npwd > /run/directory`;
    const { code, stdout } = await centre.laptop.attempt(script, 300_000);
    expect(code, stdout).toBe(0);
    directory = (await centre.laptop.run('cat /run/directory')).trim();
    // The engine has just been installed, and has no registry to pull from.
    if (command.includes('node add')) await server.run(importImages);
    expect(normalise(stdout)).toMatch(patternOf(output));
  });
});
