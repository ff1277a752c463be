import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ESLint } from 'eslint';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

// In CI typescript-eslint would take a file's text from the disk, where the probe is not.
vi.stubEnv('TSESTREE_SINGLE_RUN', 'false');

const root = path.resolve(import.meta.dirname, '../../..');
const scratch = mkdtempSync(path.join(tmpdir(), 'skep-fences-'));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Rules that complain when this text stands in a file of the core. The file exists; only its text is replaced. */
async function complaints(file: string, text: string): Promise<string[]> {
  const eslint = new ESLint({ cwd: root });
  const [result] = await eslint.lintText(text, { filePath: path.join(root, file) });
  return (result?.messages ?? []).map((message) => message.ruleId ?? message.message);
}

/** What the compiler says when this text is a source of a core library; empty when it is content. */
function compilerSays(library: string, text: string): string {
  const source = path.join(scratch, 'probe.mts');
  const config = path.join(scratch, 'tsconfig.json');
  writeFileSync(source, text);
  writeFileSync(
    config,
    JSON.stringify({
      extends: path.join(root, 'libs/core', library, 'tsconfig.json'),
      compilerOptions: { composite: false, noEmit: true, incremental: false, rootDir: scratch, tsBuildInfoFile: null },
      files: [source],
      include: [],
      references: [],
    }),
  );
  try {
    execFileSync(process.execPath, [path.join(root, 'node_modules/typescript7/bin/tsc'), '-p', config], {
      stdio: 'pipe',
    });
    return '';
  } catch (error) {
    return String((error as { stdout?: Buffer }).stdout);
  }
}

const coreLibraries = readdirSync(path.join(root, 'libs/core'));

describe('first fence: Nx tags', () => {
  // The rule does nothing until Nx has stored its project graph.
  beforeAll(() => void execFileSync(path.join(root, 'node_modules/.bin/nx'), ['show', 'projects'], { cwd: root }));

  it.each([
    ['an adapter', "import { RpcServer } from '@skep/adapter-grpc';\nexport const probe = RpcServer;\n"],
    ['a port', "import type { Clock } from '@skep/ports';\nexport type Probe = Clock;\n"],
    ['a package that does I/O', "import { Server } from '@grpc/grpc-js';\nexport const probe = Server;\n"],
  ])('refuses %s in the core', async (_what, text) => {
    expect(await complaints('libs/core/base/src/text-order.ts', text)).toContain('@nx/enforce-module-boundaries');
  });

  it('refuses the worker in the manager', async () => {
    const text = "import { probe } from '../../../worker/src/main.ts';\nexport const copy: unknown = probe;\n";
    expect(await complaints('services/manager/src/state/replicated-store.ts', text)).toContain(
      '@nx/enforce-module-boundaries',
    );
  });
});

describe('second fence: a compiler without Node in each core library', () => {
  it.each(coreLibraries)('%s compiles pure code and nothing that reaches outside', (library) => {
    expect(compilerSays(library, 'export const probe = 1;\n')).toBe('');
    expect(
      compilerSays(library, "import { readFileSync } from 'node:fs';\nexport const probe = readFileSync;\n"),
    ).toContain('TS2');
    expect(compilerSays(library, 'export const probe = setTimeout(() => 1, 1);\n')).toContain('TS2');
    expect(compilerSays(library, 'export const probe = process.env;\n')).toContain('TS2');
  });
});

describe('third fence: lint rules for what types cannot see', () => {
  it.each([
    ['the clock', 'export const probe = Date.now();\n', 'no-restricted-properties'],
    ['the date', 'export const probe = new Date();\n', 'no-restricted-syntax'],
    ['chance', 'export const probe = Math.random();\n', 'no-restricted-properties'],
    [
      'waiting',
      'export const probe = async (): Promise<number> => await Promise.resolve(1);\n',
      'no-restricted-syntax',
    ],
    ['files', "import { readFileSync } from 'node:fs';\nexport const probe = readFileSync;\n", 'no-restricted-imports'],
    ['the locale', "export const probe = 'a'.localeCompare('b');\n", 'no-restricted-syntax'],
  ])('refuses %s in the core', async (_what, text, rule) => {
    expect(await complaints('libs/core/base/src/text-order.ts', text)).toContain(rule);
  });

  it.each(['host/host-plan.ts', 'filter/render-vip-table.ts'])('refuses the clock in network/%s', async (file) => {
    const found = await complaints(`services/worker/src/network/${file}`, 'export const probe = Date.now();\n');
    expect(found).toContain('no-restricted-properties');
  });

  it('lets pure code pass', async () => {
    expect(await complaints('libs/core/base/src/text-order.ts', 'export const probe = 1;\n')).toEqual([]);
  });
});

describe('the checks', () => {
  const code = globSync(['**/*.{ts,tsx,mjs,cjs}', '.*.cjs'], { cwd: root, exclude: ['**/node_modules', '**/dist'] });
  const isTest = (file: string) => /\.spec\.ts$|(^|\/)testing(\/|\.ts$)|^test\//.test(file);

  it('lint every file of code', async () => {
    const eslint = new ESLint({ cwd: root });
    const unlinted: string[] = [];
    for (const file of code) {
      const config = await eslint.calculateConfigForFile(file);
      if (config?.rules['@typescript-eslint/no-floating-promises']?.[0] !== 2) unlinted.push(file);
    }
    expect(code).toContain('eslint.config.mjs');
    expect(unlinted).toEqual([]);
  });

  it('type-check every source file and no test', () => {
    const checked = ['tsconfig.source.json', 'tools/tsconfig.json', 'clients/dashboard/tsconfig.json'].flatMap(
      (config) => {
        const args = [path.join(root, 'node_modules/typescript7/bin/tsc'), '--showConfig', '-p', config];
        const shown = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
        return (JSON.parse(shown) as { files: string[] }).files.map((file) => path.join(path.dirname(config), file));
      },
    );
    const sources = code.filter((file) => /\.tsx?$/.test(file) && !file.startsWith('vitest.') && !isTest(file));
    expect(checked.toSorted()).toEqual(sources.toSorted());
  });
});
