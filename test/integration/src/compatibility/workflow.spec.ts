import { globSync } from 'node:fs';
import { condaForgeProgram, runCommand } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { ROOT } from './releases.ts';

const ACTIONLINT = await condaForgeProgram('actionlint', 'actionlint');

describe.skipIf(ACTIONLINT === undefined)('the GitHub workflows', () => {
  it('pass actionlint', async () => {
    // actionlint finds them by itself only in a Git repository.
    const files = globSync('.github/workflows/*.yml', { cwd: ROOT });
    expect(files).not.toEqual([]);
    expect(await runCommand([ACTIONLINT, ...files], { cwd: ROOT })).toEqual({ code: 0, stdout: '', stderr: '' });
  });
});
