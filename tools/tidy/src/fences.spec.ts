import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = path.resolve(import.meta.dirname, '../../..');
const scratch = mkdtempSync(path.join(tmpdir(), 'skep-fences-'));
afterAll(() => rmSync(scratch, { recursive: true }));

/** The linter reads only from the disk, so the probes are written to a copy of the checkout. */
const copy = path.join(scratch, 'checkout');
const runInCopy = (program, ...args) =>
  spawnSync(path.join(root, 'node_modules/.bin', program), args, { cwd: copy, encoding: 'utf8', maxBuffer: 2 ** 26 });

beforeAll(() => {
  cpSync(root, copy, { recursive: true, filter: (file) => !/\/(node_modules|dist|\.git|\.nx)$/.test(file) });
  // The links to the workspace's own packages are relative, and must lead into the copy.
  cpSync(`${root}/node_modules/@skep`, `${copy}/node_modules/@skep`, { recursive: true, verbatimSymlinks: true });
  for (const name of readdirSync(`${root}/node_modules`).filter((entry) => entry !== '@skep')) {
    symlinkSync(`${root}/node_modules/${name}`, `${copy}/node_modules/${name}`);
  }
  // The rule for tags does nothing until Nx has stored its project graph.
  expect(runInCopy('nx', 'show', 'projects').status).toBe(0);
});

function lint(...files) {
  return JSON.parse(runInCopy('oxlint', '--format=json', ...files).stdout).diagnostics;
}

/** The rules that complain when this text replaces that of a file. */
function complaints(file: string, text: string): string[] {
  writeFileSync(path.join(copy, file), text);
  return lint(file).map(({ code, message }) => /\((.*)\)/.exec(code ?? '')?.[1] ?? message);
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
  it.each([
    ['an adapter', "import { RpcServer } from '@skep/adapter-grpc';\nexport const probe = RpcServer;\n"],
    ['a port', "import type { Clock } from '@skep/ports';\nexport type Probe = Clock;\n"],
    ['a package that does I/O', "import { Server } from '@grpc/grpc-js';\nexport const probe = Server;\n"],
  ])('refuses %s in the core', (_what, text) => {
    expect(complaints('libs/core/base/src/text-order.ts', text)).toContain('enforce-module-boundaries');
  });

  it('refuses the worker in the manager', () => {
    const text = "import { probe } from '../../../worker/src/main.ts';\nexport const copy: unknown = probe;\n";
    expect(complaints('services/manager/src/state/replicated-store.ts', text)).toContain('enforce-module-boundaries');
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
  ])('refuses %s in the core', (_what, text, rule) => {
    expect(complaints('libs/core/base/src/text-order.ts', text)).toContain(rule);
  });

  it.each(['host/host-plan.ts', 'filter/render-vip-table.ts'])('refuses the clock in network/%s', (file) => {
    const found = complaints(`services/worker/src/network/${file}`, 'export const probe = Date.now();\n');
    expect(found).toContain('no-restricted-properties');
  });

  it('lets pure code pass', () => {
    expect(complaints('libs/core/base/src/text-order.ts', 'export const probe = 1;\n')).toEqual([]);
  });
});

describe('the checks', () => {
  const code = globSync(['**/*.{ts,tsx,mjs,cjs}', '.*.cjs'], { cwd: root, exclude: ['**/node_modules', '**/dist'] });
  const isTest = (file: string) => /\.spec\.ts$|^test\//.test(file);

  it('lint every file of code with its types', () => {
    for (const file of code) {
      const text = readFileSync(path.join(root, file), 'utf8');
      writeFileSync(path.join(copy, file), `${text}\nglobalThis.Promise.resolve();\n`);
    }
    const found = lint().filter(({ code }) => code === 'typescript(no-floating-promises)');
    expect(code).toContain('oxlint.config.ts');
    expect(found.map(({ filename }) => filename).toSorted()).toEqual(code.toSorted());
  });

  it('type-check every source file and no test', () => {
    const { references } = JSON.parse(readFileSync(path.join(root, 'tsconfig.json'), 'utf8'));
    const checked = ['tools', ...references.map((project) => project.path)].flatMap((folder) => {
      const args = [path.join(root, 'node_modules/typescript7/bin/tsc'), '--showConfig', '-p', folder];
      const shown = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
      return JSON.parse(shown).files.map((file) => path.join(folder, file));
    });
    // Fixtures are in a folder "testing" beside a project's "src".
    const sources = code.filter((file) => /\/(src|files)\/.*\.tsx?$/.test(file) && !isTest(file));
    expect(checked.toSorted()).toEqual(sources.toSorted());
  });
});
