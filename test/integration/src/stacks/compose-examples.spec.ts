import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { condaForgeProgram, needsPrograms } from '@skep/testing';
import { describe, expect, it } from 'vitest';

const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });
const ROOT = path.resolve(import.meta.dirname, '../../../..');
/** An example may leave out files, images and the services that it refers to. */
const FLAGS = ['--quiet', '--no-consistency', '--no-env-resolution'];

const read = (file) => readFileSync(path.join(ROOT, file), 'utf8');

/** A part of a service gets a file around it. Documents for `apply`, and other programs' files, are left out. */
function toComposeFiles(block) {
  if (/^(kind|image):|^\s*on:/m.test(block)) return [];
  return /^(services|volumes):/m.test(block) ? [block] : [`services:\n  web:\n${block.replace(/^/gm, '    ')}`];
}

const EXAMPLES = [
  ...globSync('docs/examples/**/compose.yaml', { cwd: ROOT }).map((file) => [file, read(file)]),
  ...globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT }).flatMap((file) =>
    [...read(file).matchAll(/```ya?ml\n(.*?)```/gs)]
      .flatMap(([, block]) => toComposeFiles(block))
      .map((text) => [file, text]),
  ),
];

function check(input) {
  const env = Object.fromEntries([...input.matchAll(/\$\{(\w+):?\?/g)].map(([, name]) => [name, 'set']));
  return spawnSync(COMPOSE, ['-p', 'shop', '-f', '-', 'config', ...FLAGS], { input, env, encoding: 'utf8' });
}

describe('Docker Compose', needsPrograms({ compose: COMPOSE }), () => {
  it.each(EXAMPLES)('accepts an example of %s', (_, text) => {
    const { status, stderr } = check(text);
    expect(status, `${stderr}\n${text}`).toBe(0);
  });

  it('would refuse an example with a plain key of ours', () => {
    expect(EXAMPLES.length).toBeGreaterThan(20);
    expect(check(toComposeFiles('deploy: { autoscale: { max: 2 } }')[0]).stderr).toContain("'autoscale' not allowed");
  });
});
