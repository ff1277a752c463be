// The built swarmctl against real managers, for what needs no real container.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually, releasedProgram, runCommand, withUnresolvedImages } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RECOVERY_TIMEOUT_MS } from './demo-cluster.ts';
import { LoopbackCluster } from './loopback-cluster.ts';

/** The start of a document's `deploy`, for a test that need not wait out the default monitor period. */
const DEPLOY = 'deploy:\n  update_config: { monitor: 1s }\n';

const directory = mkdtempSync(`${tmpdir()}/skep-commands-`);
let cluster;

/** The images exist only in the simulated engines, so no registry is asked. */
const swarmctl = (...args) =>
  runCommand([releasedProgram('swarmctl'), ...withUnresolvedImages(args)], {
    env: { SKEP_HOST: `unix://${cluster.socketPath}` },
    timeoutMs: RECOVERY_TIMEOUT_MS,
  });
const json = async (...args) => JSON.parse(await cluster.swarmctl([...args, '--format', 'json']));
const until = (what, check) => eventually(check, { timeoutMs: RECOVERY_TIMEOUT_MS, what });

function file(name, text) {
  writeFileSync(`${directory}/${name}`, text);
  return `${directory}/${name}`;
}

function running(service, count) {
  return until(`${count} running tasks of ${service}`, async () => {
    const all = await json('service', 'ps', service);
    const tasks = all.filter(({ desiredState, status }) => desiredState === 'running' && status.state === 'running');
    return tasks.length === count && tasks;
  });
}

beforeAll(async () => {
  cluster = await LoopbackCluster.start();
  // With two workers, a plan has only one place for a task that must move.
  await cluster.swarmctl(['node', 'update', '--availability', 'pause', 'w3']);
});

afterAll(async () => {
  await cluster?.destroy();
  rmSync(directory, { recursive: true });
});

describe('swarmctl', () => {
  it('says why a service does not come up, and exits with 3', async () => {
    const stuck = await swarmctl(
      'service',
      'create',
      '--name',
      'stuck',
      '--timeout',
      '3s',
      '--constraint',
      'node.labels.x==y',
      'skep/web:1',
    );
    expect(stuck.code).toBe(3);
    expect(stuck.stdout + stuck.stderr).toContain('no suitable node');
    await swarmctl('service', 'rm', 'stuck');
  });

  it('applies documents once: the second time nothing changes, and it says so', async () => {
    const path = file(
      'services.yaml',
      `name: a\nimage: skep/web:1\n${DEPLOY}  replicas: 2\n---\nname: b\nimage: skep/web:1\n${DEPLOY}`,
    );
    const first = await swarmctl('apply', '-f', path);
    expect(first).toMatchObject({ code: 0 });
    expect(first.stdout).toMatch(/a: created[\s\S]*b: created/);
    const before = await json('service', 'ls');
    const second = await swarmctl('apply', '-f', path);
    expect(second).toMatchObject({ code: 0 });
    expect(second.stdout).toMatch(/a: unchanged[\s\S]*b: unchanged/);
    const after = await json('service', 'ls');
    expect(after.map((service) => service.meta.versionIndex)).toEqual(
      before.map((service) => service.meta.versionIndex),
    );
  });

  it('refuses unknown keys and bad values by file, line and what is allowed, and changes nothing', async () => {
    const path = file(
      'bad.yaml',
      'name: c\nimage: skep/web:1\ndeploy:\n  replcas: 2\n---\nname: d\nimage: skep/web:1\nports: ["99999:80"]\n',
    );
    const refused = await swarmctl('apply', '-f', path);
    expect(refused.code).not.toBe(0);
    expect(refused.stderr).toMatch(/bad\.yaml:4:\d+.*replcas.*replicas/);
    expect(refused.stderr).toMatch(/bad\.yaml:8:\d+.*99999/);
    expect((await swarmctl('service', 'ls')).stdout).not.toMatch(/ [cd] /);
  });

  it('has help everywhere, and distinct exit codes for misuse and an unreachable manager', async () => {
    for (const words of [[], ['service'], ['service', 'create'], ['node'], ['join'], ['apply']]) {
      const help = await swarmctl(...words, '--help');
      expect(help.code).toBe(0);
      expect(help.stdout).toContain('Usage: swarmctl');
    }
    expect((await swarmctl('service', 'create', '--nonsense')).code).toBe(2);
    const unreachable = await swarmctl('--host', 'unix:///nowhere.sock', 'node', 'ls');
    expect(unreachable.code).toBe(4);
    expect(unreachable.stderr).toContain('/nowhere.sock');
  });

  it("tells its own version and the manager's", async () => {
    expect((await swarmctl('version')).stdout).toMatch(/\d+\.\d+\.\d+[\s\S]*\d+\.\d+\.\d+/);
  });
});

describe('plans', () => {
  const wanted =
    `name: planned\nimage: skep/web:1\n${DEPLOY}  replicas: 3\n  placement:\n    max_replicas_per_node: 2\n` +
    '    affinities: [{ weight: 50, node: node.labels.tier == fast }]\n';

  it('tell where tasks would go, and apply then does that and nothing else', async () => {
    expect((await swarmctl('node', 'update', '--label-add', 'tier=fast', 'w2')).code).toBe(0);
    const path = file('planned.yaml', wanted);
    // Whatever else is still settling in the cluster moves the index; the plan is then made again.
    const done = await eventually(
      async () => {
        const { code, stdout, stderr } = await swarmctl('plan', '-f', path, '--format', 'json');
        expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
        const plan = JSON.parse(stdout);
        const applied = await swarmctl('apply', '-f', path, '--check-index', String(plan.versionIndex));
        if (applied.code !== 0) throw new Error(applied.stderr);
        return plan;
      },
      { timeoutMs: RECOVERY_TIMEOUT_MS, what: 'an apply on what was planned' },
    );
    const planned = done.services.find(({ name }) => name === 'planned');
    expect(planned).toMatchObject({ deed: 'create', taskCount: 3 });
    const tasks = await running('planned', 3);
    expect(tasks.map(({ slot, nodeId }) => `${slot} ${nodeId}`).sort()).toEqual(
      planned?.tasks.map(({ slot, toNodeId }) => `${slot} ${toNodeId}`).sort(),
    );
    const nodes = await json('node', 'ls');
    const fast = nodes.find(({ description }) => description?.hostname === 'w2')?.id;
    expect(tasks.filter(({ nodeId }) => nodeId === fast)).toHaveLength(2);
    const late = await swarmctl('apply', '-f', path, '--check-index', String(done.versionIndex));
    expect(late).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('changed after the plan was made'),
    });
    expect((await swarmctl('plan', '-f', path)).code).toBe(0);
  });

  it('of a drain change nothing', async () => {
    const before = await running('planned', 3);
    const plan = await swarmctl('plan', '--drain', 'w2');
    expect(plan.code).toBe(1);
    expect(plan.stdout).toMatch(/> planned\.\d +w2 → w1 +moved +its node is drained/);
    expect((await running('planned', 3)).map(({ id }) => id).sort()).toEqual(before.map(({ id }) => id).sort());
    const missing = await swarmctl('plan', '--drain', 'nobody');
    expect(missing).toMatchObject({ code: 2, stderr: expect.stringContaining('no node "nobody"') });
  });

  it('and explanations say why a task has no node, with the numbers, and why another has its own', async () => {
    const placed = await swarmctl('why', 'planned.1');
    expect(placed.stdout).toMatch(/^planned\.1 \(running\): It is on w\d/);
    const big = ['--name', 'big', '--reserve-memory', '900g', '--constraint', 'node.labels.tier exists'];
    await swarmctl('service', 'create', '--detach', ...big, 'skep/web:1');
    await until('a reason', async () =>
      expect((await swarmctl('service', 'ps', '--no-trunc', 'big')).stdout).toContain('no suitable node ('),
    );
    const why = await swarmctl('why', 'big.1');
    expect(why.stdout).toContain('insufficient memory: 900 GiB requested, at most');
    expect(why.stdout).toContain('constraint not met: node.labels.tier exists');
    const answer = await json('why', 'big.1');
    // The manager's own node takes no tasks.
    expect(answer.reasons.map(({ code }) => code)).toEqual(expect.arrayContaining(['constraint', 'memory']));
    expect(answer.task.status.explanation?.reasons).toEqual(answer.reasons);
    expect((await swarmctl('service', 'rm', 'big', 'planned')).code).toBe(0);
  });
});
