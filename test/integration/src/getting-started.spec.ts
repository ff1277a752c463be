import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { buildTestImage, ensureDebianPackages, eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHECKOUT, copyDeb } from './packages.ts';
import { PrivateNetwork, SuiteMachine } from './suite-machine.ts';
import { suiteRoot } from './suite-root.ts';

const PAGE = readFileSync(`${CHECKOUT}/docs/getting-started.md`, 'utf8');
const ADDRESSES = { 'manager-1': '192.168.1.10', 'worker-1': '192.168.1.11' };
const TOKEN = /SWMTKN-1-\w+-\w+/g;
const OMITTED = '…';

/** The page's `console` blocks: each command with its machine and the output below it. */
const steps = [...PAGE.matchAll(/^```console\n(.*?)^```$/gms)]
  .flatMap(([, block = '']) => block.split(/^(?=[\w-]+# )/m))
  .map((step) => {
    const [, machine = '', command = '', output = ''] = /^([\w-]+)# (.*?)\n(.*)$/s.exec(step) ?? [];
    return { machine, command, output };
  });

/** The lines of an output, without what differs between two correct runs. */
function normalise(command: string, output: string): string[] {
  const lines = output
    .replace(TOKEN, 'TOKEN')
    .replace(/\b[0-9a-z]{25}\b|^[0-9a-z]{12}(?= {2})/gm, 'ID')
    .replace(/(?:less than a|about an?|\d+) (?:second|minute)s? ago/gi, 'AGE')
    // The engine's version, in "node ls".
    .replace(/(?<= {2})\d+\.\d+\.\d+\S*$/gm, 'VERSION')
    // Ties between nodes are broken by their random IDs.
    .replace(/(?:manager|worker)-1/g, (name) => (command.includes('service ps') ? 'NODE' : name));
  return lines.split('\n').flatMap((line) => line.trim().replace(/ +/g, ' ') || []);
}

/** Replaces the lines that the page omits, at most one run of them, with the page's marker. */
function abridge(actual: string[], shown: string[]): string[] {
  const at = shown.indexOf(OMITTED);
  if (at === -1) return actual;
  return [...actual.slice(0, at), OMITTED, ...actual.slice(Math.max(at, actual.length - (shown.length - at - 1)))];
}

let directory = '';
let importImages = '';
let network: PrivateNetwork | undefined;
const machines = new Map<string, SuiteMachine>();

beforeAll(async () => {
  await ensureDebianPackages(['systemd-container', 'iproute2', 'busybox-static']);
  directory = mkdtempSync('/var/tmp/skep-tutorial-');
  const shared = `${directory}/shared`;
  const deb = await copyDeb(shared);
  const image = await buildTestImage();
  writeFileSync(`${shared}/image.tar`, image.archive);
  const changes = image.changes.map((change) => `-c '${change}'`).join(' ');
  importImages = [...new Set(PAGE.match(/nginx:[\d.]+/g))]
    .map((tag) => `docker import ${changes} /mnt/image.tar ${tag}`)
    .join('\n');
  const root = await suiteRoot(deb);
  network = await PrivateNetwork.create();
  for (const [name, address] of Object.entries(ADDRESSES)) {
    const machine = await SuiteMachine.boot({
      name,
      address,
      network,
      root,
      shared,
      directory: `${directory}/${name}`,
    });
    machines.set(name, machine);
    // The guide needs none of the recommended packages, which take time to install.
    await machine.run(`echo 'APT::Install-Recommends "false";' > /etc/apt/apt.conf.d/offline`);
  }
}, 1_200_000);

afterAll(async () => {
  await Promise.all([...machines.values()].map((machine) => machine.destroy()));
  await network?.destroy();
  rmSync(directory, { recursive: true, force: true });
});

// Each step continues from the state that the previous one left.
describe('docs/getting-started.md', () => {
  let token = '';

  it('covers the life of a cluster', () => {
    expect(steps.map(({ command }) => command).join('\n')).toMatch(/install.*init.*join.*create.*rollback.*leave/s);
  });

  it.for(steps.map((step) => [`${step.machine}# ${step.command}`, step] as const))('%s', async ([, step]) => {
    const { command, output } = step;
    const machine = machines.get(step.machine) ?? expect.unreachable(`unknown machine in the prompt: ${step.machine}`);
    const shown = normalise(command, output);
    const runAndCompare = async () => {
      const result = await machine.attempt(`exec 2>&1; cd /mnt; ${command.replace(TOKEN, token)}`);
      expect(result.code, result.stdout).toBe(0);
      token = result.stdout.match(TOKEN)?.[0] ?? token;
      expect(abridge(normalise(command, result.stdout), shown), result.stdout).toEqual(shown);
    };
    // A node that has just joined needs a moment to report to the leader.
    if (command.endsWith('node ls')) await eventually(runAndCompare, { what: command, timeoutMs: 30_000 });
    else await runAndCompare();
    // The package brings the engine, which has no registry to pull from.
    if (command.startsWith('apt install')) await machine.run(importImages);
  });
});
