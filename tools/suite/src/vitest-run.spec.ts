// Runs the real Vitest on small files that fail at their first try.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { needsPrograms, runCommand, skipUnless } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ROOT } from './program.ts';
import { computeRetry } from './retry-decision.ts';

const HERE = import.meta.dirname;

const CONFIG = `
  const tags = [{ name: 'wg', ...${JSON.stringify(skipUnless(false, 'No wg.'))} }, { name: 'release' }];
  export default { cacheDir: 'cache', test: { tags } };`;

const RUN = `
  import { summarize } from '${HERE}/summary.ts';
  import { runVitestWithRetry } from '${HERE}/vitest-run.ts';
  const options = { cwd: process.cwd(), env: { SKEP_SUITE: 'full' } };
  const outcome = await runVitestWithRetry([], ['--tagsFilter=!release'], options);
  const { text, hasPassed } = summarize({ steps: [outcome] }, {});
  console.log(text);
  process.exitCode = hasPassed ? 0 : 1;`;

const specFile = (name, body) => `
  import { appendFileSync, readFileSync } from 'node:fs';
  import { beforeAll, describe, it } from 'vitest';
  import { expectIntact, expectNoLostRequest } from '${ROOT}/test/integration/src/losses.ts';
  appendFileSync('tries', '${name}');
  const isFirst = readFileSync('tries', 'utf8').split('${name}').length === 2;
  ${body}`;

/** Each file's name is one letter. `tries` has that letter once for each time that the file ran. */
async function runSuite(files) {
  const cwd = mkdtempSync(`${tmpdir()}/skep-retry-`);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(`${cwd}/node_modules`);
  symlinkSync(`${ROOT}/node_modules/vitest`, `${cwd}/node_modules/vitest`);
  writeFileSync(`${cwd}/vitest.config.mjs`, CONFIG);
  for (const [name, body] of Object.entries(files)) writeFileSync(`${cwd}/${name}.spec.mjs`, specFile(name, body));
  const { code, stdout } = await runCommand([process.execPath, '--eval', RUN], { cwd, timeoutMs: 1_200_000 });
  return { code, stdout, tries: readFileSync(`${cwd}/tries`, 'utf8').split('').sort().join('') };
}

const FLAKY = "it('waits', () => { if (isFirst) throw new Error('too slow'); });";

describe('the suite', () => {
  it('runs a failed file once more, and names its first failure', async () => {
    const b = "beforeAll(() => { if (isFirst) throw new Error('no cluster'); }); it('passes', () => {});";
    const { code, stdout, tries } = await runSuite({ a: FLAKY, b, c: "it('passes', () => {});" });
    expect([code, tries]).toEqual([0, 'aabbc']);
    expect(stdout).toMatch(/Retried: a.spec.mjs\n.*"waits":\nError: too slow/);
    expect(stdout).toMatch(/Retried: b.spec.mjs\n.*hooks:\nError: no cluster/);
    expect(stdout).toContain('\n3 passed, 0 failed, 0 skipped\n');
  });

  it('gives the reason for each kind of skip', async () => {
    const { code, stdout } = await runSuite({
      a: `it('is tagged', { tags: 'wg' }, () => {});
        describe('a group', ${JSON.stringify(needsPrograms({ helm: undefined }))}, () => void it('inherits', () => {}));
        it('decides late', ({ skip }) => skip('Wrong store.'));
        it.skipIf(true)('is silent', () => {});
        it('passes', () => {});`,
    });
    const reasons = /No wg[^]*Needs helm[^]*Wrong store[^]*gives no reason[^]*1 passed, 0 failed, 4 skipped/;
    expect([code, stdout]).toEqual([0, expect.stringMatching(reasons)]);
  });

  it('leaves a tagged test to the release suite, also in a retry, and counts no skip for it', async () => {
    const a = `${FLAKY} it('is a further case', { tags: 'release' }, () => { throw new Error('ran'); });`;
    const stdout = expect.stringContaining('\n1 passed, 0 failed, 0 skipped\n');
    expect(await runSuite({ a })).toEqual({ code: 0, tries: 'aa', stdout });
  });

  it('fails if the file fails again', async () => {
    const result = await runSuite({ a: "it('fails', () => { throw new Error('always'); });" });
    expect(result).toMatchObject({ code: 1, tries: 'aa' });
  });

  it('retries no lost row or request, also after another failure', async () => {
    const load = "{ requests: 9, failures: [{ atMs: 1, error: 'ECONNRESET' }], badStatusCount: 0 }";
    const { code, stdout, tries } = await runSuite({
      a: `${FLAKY} it('keeps rows', () => expectIntact('rows', [1], [1, 2]));`,
      b: `it('serves', () => { try { throw new Error('too slow'); } finally { expectNoLostRequest(${load}); } });`,
    });
    expect([code, tries]).toEqual([1, 'ab']);
    expect(stdout).toMatch(/Not retried: data or requests were lost in [ab].spec.mjs, [ab].spec.mjs/);
  });

  it.each([
    ['an unhandled error', "void Promise.reject(new Error('stray')); await new Promise(setImmediate);"],
    ['a crashed test process', "process.kill(process.pid, 'SIGKILL');"],
  ])('does not let the retry of one file hide %s in another', async (_what, fault) => {
    const result = await runSuite({ a: FLAKY, b: `it('breaks', async () => { if (isFirst) { ${fault} } });` });
    expect(result).toMatchObject({ code: 1, tries: 'ab', stdout: expect.stringContaining('Not retried') });
  });

  const reportOf = (...files) => ({
    files: files.map((file) => ({ file, failures: [{ message: '' }] })),
    otherProblems: [],
  });

  it.each([
    ['Vitest wrote no report', 1, undefined],
    ['Vitest was killed after its report', null, reportOf('a')],
    ['no file failed', 1, reportOf()],
    ['four files failed', 1, reportOf('a', 'b', 'c', 'd')],
  ])('retries nothing if %s', (_why, exitCode, report) => {
    expect(computeRetry(exitCode, report)).toHaveProperty('refusal');
  });
});
