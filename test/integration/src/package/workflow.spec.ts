import { globSync } from 'node:fs';
import { condaForgeProgram, needsPrograms, runCommand } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { CHECKOUT } from '../packages.ts';

const ACTIONLINT = await condaForgeProgram('actionlint', 'actionlint');

describe('the GitHub workflows', needsPrograms({ actionlint: ACTIONLINT }), () => {
  it('pass actionlint', async () => {
    // actionlint finds them by itself only in a Git repository.
    const files = globSync('.github/workflows/*.yml', { cwd: CHECKOUT });
    expect(files).not.toEqual([]);
    expect(await runCommand([ACTIONLINT, ...files], { cwd: CHECKOUT })).toEqual({ code: 0, stdout: '', stderr: '' });
  });
});
