import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { extract } from 'tar';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listContext, packContext } from './build-context.ts';

async function pack(files: Record<string, string>, build = {}) {
  const root = mkdtempSync(path.join(tmpdir(), 'skep-context-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const context = path.join(root, 'app');
  mkdirSync(context);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(context, name)), { recursive: true });
    writeFileSync(path.join(context, name), text);
  }
  const { archive, dockerfile } = packContext(build, await listContext({ context, ...build }));
  const cwd = path.join(root, 'out');
  mkdirSync(cwd);
  await extract({ input: archive, cwd, strict: true });
  const packed = Object.fromEntries(
    readdirSync(cwd, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => path.join(entry.parentPath, entry.name))
      .map((file) => [path.relative(cwd, file), readFileSync(file, 'utf8')]),
  );
  return { packed, dockerfile };
}

describe('a build context', () => {
  it('follows .dockerignore, and keeps the Dockerfile', async () => {
    const { packed } = await pack({
      '.dockerignore': '# private\r\n*.key\r\n**/*.log\r\nvendor\r\n!vendor/keep\r\nDockerfile\r\n',
      Dockerfile: 'FROM a',
      ...Object.fromEntries(
        ['a.key', 'B.KEY', 'src/a.key', 'src/a.log', 'vendor/drop', 'vendor/keep/a', '@scope'].map((name) => [
          name,
          'x',
        ]),
      ),
    });
    expect(Object.keys(packed).sort()).toEqual([
      '.dockerignore',
      '@scope',
      'B.KEY',
      'Dockerfile',
      'src/a.key',
      'vendor/keep/a',
    ]);
  });

  it.each([{ dockerfile: '../Outside' }, { dockerfileInline: 'FROM a' }])(
    'gets the Dockerfile of %j',
    async (build) => {
      const { packed, dockerfile } = await pack({ '../Outside': 'FROM a' }, build);
      expect(packed[dockerfile]).toBe('FROM a');
      expect(packed['.dockerignore']).toContain(dockerfile);
    },
  );
});
