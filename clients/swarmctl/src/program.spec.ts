import { aNode, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type CommandOptions, type Outcome, runCommandLine } from '../testing/captured-terminal.ts';
import { FakeManager } from '../testing/fake-manager.ts';

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
});

afterEach(async () => {
  await manager.stop();
});

function swarmctl(args: readonly string[], options: CommandOptions = {}): Promise<Outcome> {
  return runCommandLine(args, {
    ...options,
    environment: { SKEP_HOST: manager.address, ...options.environment },
  });
}

describe('service create', () => {
  it('prints the id and waits until every task runs', async () => {
    const { code, out, err } = await swarmctl(['service', 'create', '--name', 'web', '--replicas', '2', 'nginx']);
    expect({ code, out }).toEqual({ code: 0, out: `${anId('web')}\n` });
    expect(err).toContain('1/2: running\n2/2: running\noverall progress: 2 out of 2 tasks\n');
    expect(err).toContain('web: converged, 2 of 2 tasks running');
    expect(manager.service('web').spec.task.container.image).toBe('nginx:latest');
  });

  it("prints the warnings of the service's tasks, each once", async () => {
    manager.taskOf = () => ({ status: { state: 'running', warning: 'volume data exists with another driver' } });
    const { code, err } = await swarmctl(['service', 'create', '--name', 'web', '--replicas', '2', 'nginx']);
    expect(code).toBe(0);
    expect(err.match(/web: warning: volume data exists with another driver/g)).toHaveLength(1);
  });

  it('leaves everything after the image to the container', async () => {
    const args = ['service', 'create', '-d', '--name', 'web', 'busybox', 'sh', '-c', 'echo', '--replicas', '3'];
    expect((await swarmctl(args)).code).toBe(0);
    expect(manager.service('web').spec.task.container.args).toEqual(['sh', '-c', 'echo', '--replicas', '3']);
  });

  it('ends with 3 and the reason when nothing moves', async () => {
    manager.taskOf = () => ({
      status: { state: 'pending', error: 'no suitable node (insufficient resources on 1 node)' },
    });
    const { code, err } = await swarmctl(['service', 'create', '--name', 'web', '--timeout', '300ms', 'nginx']);
    expect(code).toBe(3);
    expect(err).toContain('1/1: pending (no suitable node (insufficient resources on 1 node))');
    expect(err).toContain(
      'Service web has not converged: no progress for 300ms; 0 of 1 tasks running; ' +
        'no suitable node (insufficient resources on 1 node). The cluster keeps trying. See "swarmctl service ps web".',
    );
  });

  it('notices tasks that start later through the watch', async () => {
    manager.taskOf = () => ({ status: { state: 'preparing' } });
    const creating = swarmctl(['service', 'create', '--name', 'web', 'nginx']);
    await expect.poll(() => manager.tasks.length).toBe(1);
    manager.taskOf = () => ({ status: { state: 'running' } });
    manager.put(manager.service('web').spec, manager.service('web'));
    expect((await creating).code).toBe(0);
  });

  it('ends with 3 when the user does not want to wait any more', async () => {
    manager.taskOf = () => ({ status: { state: 'preparing' } });
    const stop = new AbortController();
    const creating = swarmctl(['service', 'create', '--name', 'web', 'nginx'], { interrupted: stop.signal });
    await expect.poll(() => manager.tasks.length).toBe(1);
    stop.abort();
    const { code, err } = await creating;
    expect(code).toBe(3);
    expect(err).toContain('waiting was interrupted');
  });

  it('shows what the manager says of a name that is taken, and ends with 1', async () => {
    await swarmctl(['service', 'create', '-d', '--name', 'web', 'nginx']);
    const again = await swarmctl(['service', 'create', '-d', '--name', 'web', 'nginx']);
    expect(again).toEqual({ code: 1, out: '', err: 'The name "web" is taken.\n' });
  });

  it('makes a name up when none is given', async () => {
    expect((await swarmctl(['service', 'create', '-dq', 'nginx'])).code).toBe(0);
    expect([...manager.services.values()][0]?.spec.annotations.name).toMatch(/^[a-z]+_[a-z]+$/);
  });
});

describe('switches', () => {
  it('may have a value, as with Docker, but not those of the container', async () => {
    const args = [
      'service',
      'create',
      '--detach=true',
      '--tty=false',
      '--read-only=1',
      '-e',
      '--init=true',
      '--name',
      'web',
    ];
    expect((await swarmctl([...args, 'busybox', 'run', '--detach=true'])).code).toBe(0);
    const { tty, readOnly, init, env, args: own } = manager.service('web').spec.task.container;
    expect({ tty, readOnly, init, env, own }).toEqual({
      tty: false,
      readOnly: true,
      init: undefined,
      env: ['--init=true'],
      own: ['run', '--detach=true'],
    });
    expect((await swarmctl(['service', 'update', '--detach=true', '--read-only=false', 'web'])).code).toBe(0);
    expect(manager.service('web').spec.task.container.readOnly).toBe(false);
  });
});

describe('usage', () => {
  it.each([
    [['service', 'create', '--replcas', '3', 'nginx'], /unknown option '--replcas' \(Did you mean --replicas\?\)/],
    [
      ['service', 'create', '--replicas', 'three', 'nginx'],
      /Invalid value "three" for --replicas. Expected a whole number\./,
    ],
    [
      ['service', 'create', '--name', 'a b', 'nginx'],
      /annotations\.name: invalid value "a b". Expected 1 to 63 letters/,
    ],
    [['service', 'create', '--limit-memory', '1', 'nginx'], /Expected 0, or at least 6291456 bytes/],
    [['service', 'create', '-e', 'UNSET', 'nginx'], /Invalid value "UNSET" for --env. Expected NAME=VALUE/],
    [['service', 'scale', 'web'], /Invalid argument "web"\. Expected SERVICE=REPLICAS/],
    [
      ['node', 'ls', '--format', 'yaml'],
      /Invalid value "yaml" for --format. Expected table, json, or a template such as/,
    ],
    [
      ['node', 'inspect', '--format', 'table', 'x'],
      /Invalid value "table" for --format. Expected json, or a template such as/,
    ],
    [['nodes'], /unknown command 'nodes' \(Did you mean node\?\)/],
    [['--host', 'tcp://10.0.0.1:2377', 'node', 'ls'], /or ssh:\/\/USER@HOST for a remote manager/],
  ])('%j ends with 2', async (args, message) => {
    const { code, out, err } = await swarmctl(args);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toMatch(message);
    expect(err.trimEnd().split('\n')).toHaveLength(1);
  });

  it('prints help and ends with 0 when asked to, with 2 when a command is missing', async () => {
    expect(await swarmctl(['service', '--help'])).toMatchObject({ code: 0, err: '' });
    expect(await swarmctl(['service'])).toMatchObject({ code: 2, out: '' });
  });

  it('shows in the help of inspect that it takes a format', async () => {
    expect((await swarmctl(['node', 'inspect', '--help'])).out).toMatch(
      /--format <format> +Output format: json or a template/,
    );
  });

  it('lists the commands as they describe themselves', async () => {
    // "--help" prints the list, which needs no command; "help" loads them all.
    expect((await swarmctl(['--help'])).out).toBe((await swarmctl(['help'])).out);
  });
});

describe('a manager that is not there', () => {
  it('ends with 4 and says what to do', async () => {
    const { code, err } = await swarmctl(['-H', 'unix:///nowhere/manager.sock', 'node', 'ls']);
    expect(code).toBe(4);
    expect(err).toMatch(
      /^Cannot reach unix:\/\/\/nowhere\/manager\.sock: the socket does not exist. .*--host or SKEP_HOST\.\n$/,
    );
  });

  it('does not keep version from working', async () => {
    const { code, out } = await swarmctl(['version', '--host', 'unix:///nowhere/manager.sock']);
    expect(code).toBe(0);
    expect(out).toMatch(/^Client: {2}0\.5\.0\nManager: Cannot reach/);
    expect((await swarmctl(['version'])).out).toContain('Manager: 9.9.9 (leader manager1');
    manager.isInCluster = false;
    expect((await swarmctl(['version'])).out).toContain('Manager: 9.9.9 (not in a cluster)');
  });
});

describe('service update', () => {
  it('changes what its flags say, and starts again when somebody else was faster', async () => {
    await swarmctl(['service', 'create', '-d', '--name', 'web', '-e', 'A=1', '-p', '8080:80', 'nginx']);
    manager.beforeUpdate = () => {
      manager.beforeUpdate = () => undefined;
      const before = manager.service('web');
      manager.put({ ...before.spec, mode: { kind: 'replicated', replicas: 2 } }, before);
    };
    const args = ['--env-add', 'B=2', '--env-rm', 'A', '--publish-rm', '80', '--image', 'nginx:2', '--force', 'web'];
    expect(await swarmctl(['service', 'update', '-q', ...args])).toEqual({ code: 0, out: 'web\n', err: '' });
    const { spec } = manager.service('web');
    expect(spec.mode).toEqual({ kind: 'replicated', replicas: 2 });
    expect(spec.task.container).toMatchObject({ env: ['B=2'], image: 'nginx:2' });
    expect(spec.task.forceUpdate).toBe(1);
    expect(spec.endpoint?.ports).toEqual([]);
  });
});

describe('service scale and rm', () => {
  it('scales several services and waits for all', async () => {
    for (const name of ['web', 'api']) await swarmctl(['service', 'create', '-d', '--name', name, 'nginx']);
    const { code, out, err } = await swarmctl(['service', 'scale', 'web=3', 'api=0']);
    expect({ code, out }).toEqual({ code: 0, out: 'web scaled to 3\napi scaled to 0\n' });
    expect(err).toContain('web: 3 of 3 tasks running');
    expect(manager.service('api').spec.mode).toEqual({ kind: 'replicated', replicas: 0 });
  });

  it('removes what is there, and names what is not', async () => {
    await swarmctl(['service', 'create', '-d', '--name', 'web', 'nginx']);
    const removed = await swarmctl(['service', 'rm', 'api', 'web']);
    expect(removed).toEqual({ code: 1, out: 'web\n', err: 'There is no service "api".\n' });
    expect(manager.services.size).toBe(0);
  });
});

describe('listings', () => {
  it('shows services with their counts and ports', async () => {
    await swarmctl(['service', 'create', '-d', '--name', 'web', '--replicas', '2', '-p', '8080:80', 'nginx:1']);
    await swarmctl(['service', 'create', '-d', '--name', 'agent', '--mode', 'global', 'agent:2']);
    expect((await swarmctl(['service', 'ls'])).out.split('\n')).toEqual([
      'ID             NAME      MODE         REPLICAS   IMAGE     PORTS',
      'agent0000000   agent     global       1/1        agent:2',
      'web000000000   web       replicated   2/2        nginx:1   *:8080->80/tcp',
      '',
    ]);
    expect((await swarmctl(['service', 'ls', '-q'])).out).toBe(`${anId('agent')}\n${anId('web')}\n`);
    const json = JSON.parse((await swarmctl(['service', 'ls', '--format', 'json'])).out) as unknown[];
    expect(json[1]).toEqual({
      ...manager.service('web'),
      status: { serviceId: anId('web'), runningTasks: 2, desiredTasks: 2 },
    });
  });

  it('shows tasks, the earlier ones of a slot below', async () => {
    await swarmctl(['service', 'create', '-d', '--name', 'web', 'nginx:1']);
    const [task] = manager.tasks;
    if (task === undefined) throw new Error('no task was made');
    manager.tasks = [
      {
        ...task,
        id: anId('older'),
        meta: { ...task.meta, createdAtMs: 500 },
        desiredState: 'shutdown',
        status: { ...task.status, state: 'failed', error: 'task: non-zero exit (1)' },
      },
      task,
    ];
    expect((await swarmctl(['service', 'ps', 'web'])).out.split('\n')).toEqual([
      'ID             NAME        IMAGE     NODE      DESIRED STATE   CURRENT ' +
        'STATE                ERROR                       PORTS',
      'web1v1000000   web.1       nginx:1   node-1    Running         Running about a minute ago',
      'older0000000    \\_ web.1   nginx:1   node-1    Shutdown        Failed about a minute ' +
        'ago    "task: non-zero exit (1)"',
      '',
    ]);
    expect((await swarmctl(['task', 'ls', '-q'])).out).toBe(`${anId('web1v1')}\n`);
    expect(JSON.parse((await swarmctl(['task', 'ls', '--all', '--format', 'json'])).out)).toHaveLength(2);
  });

  it('shows nodes, one that runs no worker as its manager is, and one whose engine is down as such', async () => {
    manager.nodes.unshift(
      aNode({
        id: anId('manager1'),
        role: 'manager',
        description: undefined,
        manager: { raftId: '1', address: '10.0.0.1:2377', leader: true, reachability: 'reachable' },
      }),
    );
    const [worker] = manager.nodes.filter(({ id }) => id === anId('worker1'));
    const description = aNode({ description: { hostname: 'node-2', engine: { problem: 'it hangs' } } }).description;
    manager.nodes.push(aNode({ ...worker, id: anId('worker2'), ...(description && { description }) }));
    expect((await swarmctl(['node', 'ls'])).out.split('\n').map((line) => line.split(/ {2,}/))).toEqual([
      ['ID', 'HOSTNAME', 'STATUS', 'AVAILABILITY', 'MANAGER STATUS', 'ENGINE VERSION'],
      ['manager100000000000000000 *', 'No worker', 'Active', 'Leader'],
      ['worker1000000000000000000', 'node-1', 'Ready', 'Active', '20.10.24'],
      ['worker2000000000000000000', 'node-2', 'Engine down', 'Active', '20.10.24'],
      [''],
    ]);
  });

  it('prints its version, and nothing else', async () => {
    expect(await swarmctl(['--version'])).toEqual({ code: 0, out: '0.5.0\n', err: '' });
  });
});

describe('node update and inspect', () => {
  it('changes labels and availability', async () => {
    const args = ['node', 'update', '--label-add', 'disk=ssd', '--availability', 'drain', 'node-1'];
    expect(await swarmctl(args)).toEqual({ code: 0, out: 'node-1\n', err: '' });
    expect(manager.nodes[0]?.spec).toEqual({ labels: { disk: 'ssd' }, role: 'worker', availability: 'drain' });
    const inspected = JSON.parse((await swarmctl(['node', 'inspect', 'node-1'])).out) as unknown;
    expect(inspected).toEqual(JSON.parse(JSON.stringify(manager.nodes)));
    manager.nodeWarnings = ['network "skep" overlaps a route'];
    const { out } = await swarmctl(['node', 'inspect', '--pretty', 'node-1']);
    expect(out).toContain('Availability: drain');
    expect(out).toMatch(/Warning: +network "skep" overlaps a route/);
  });
});

describe('init and join', () => {
  it('prints what to run on the next machine', async () => {
    const { code, out } = await swarmctl(['init', '--advertise-addr', '10.0.0.1']);
    expect(code).toBe(0);
    expect(out).toContain('    swarmctl join --token SWMTKN-1-worker 10.0.0.1:2377\n');
  });

  it('lets the worker process beside the manager take up the identity', async () => {
    await manager.listenAsWorker();
    const { code, out } = await swarmctl(['init', '--advertise-addr', '10.0.0.1']);
    expect(code).toBe(0);
    expect(out).toContain('The worker process on this node has also joined (unix://');
    expect(manager.joins).toEqual([
      { managerAddresses: ['10.0.0.1:2377'], token: '', advertiseAddress: '', listenAddress: '' },
    ]);
  });

  it.each([
    ['brings in the worker that an interrupted init left out', '', 0, 1],
    ['fails on a complete node', anId('manager1'), 1, 0],
  ])('a second init %s', async (_what, workerNodeId, code, joins) => {
    await manager.listenAsWorker();
    const status = {
      process: 'manager',
      clusterId: 'c',
      version: '',
      role: 'manager',
      managerAddress: '10.0.0.1:2377',
    };
    const answers = [];
    manager.localNode = {
      init: async () => {
        answers.push({ ...status, nodeId: workerNodeId });
        throw new RpcError('failed-precondition', 'This node is already part of cluster c.');
      },
      getLocalStatus: async () => answers.shift() ?? { ...status, nodeId: anId('manager1') },
    };
    const outcome = await swarmctl(['init']);
    expect([outcome.code, manager.joins.length]).toEqual([code, joins]);
    expect(outcome.out.includes('swarmctl join --token SWMTKN-1-worker 10.0.0.1:2377')).toBe(code === 0);
  });

  it("sets a manager's address, waits until the cluster lists it, and says what its workers need", async () => {
    const listed = ['10.0.0.1:2377', '10.0.0.9:2377'];
    const node = aNode({ id: anId('manager1') });
    const at = (address) => ({ ...node, manager: { raftId: 'a1', address, leader: true } });
    Object.defineProperty(manager, 'nodes', { get: () => [at(listed.shift())] });
    const { out, err } = await swarmctl(['set-address', '10.0.0.9']);
    expect([listed, err]).toEqual([[], '']);
    expect(out).toContain('"swarmctl rejoin 10.0.0.9:2377"');
  });

  it('joins through the managers it is given', async () => {
    const { code, out } = await swarmctl(['join', '--token', 'SWMTKN-1-x', '10.0.0.1:2377', '10.0.0.2:2377']);
    expect({ code, out }).toEqual({
      code: 0,
      out: `This node joined the cluster as a worker: node ${anId('worker1')}.\n`,
    });
    expect(manager.joins).toEqual([
      {
        managerAddresses: ['10.0.0.1:2377', '10.0.0.2:2377'],
        token: 'SWMTKN-1-x',
        advertiseAddress: '',
        listenAddress: '',
      },
    ]);
  });

  it('takes the token from the environment, where no command line shows it, and wants one', async () => {
    const environment = { SKEP_JOIN_TOKEN: 'SWMTKN-1-y' };
    expect((await swarmctl(['join', '10.0.0.1:2377'], { environment })).code).toBe(0);
    expect(manager.joins).toMatchObject([{ token: 'SWMTKN-1-y' }]);
    const { code, err } = await swarmctl(['join', '10.0.0.1:2377']);
    expect({ code, err }).toEqual({
      code: 2,
      err: expect.stringContaining('A join token is required. Use --token or SKEP_JOIN_TOKEN.') as unknown,
    });
    expect(manager.joins).toHaveLength(1);
  });

  it('leaves, a manager only by force', async () => {
    expect(await swarmctl(['leave'])).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringMatching(/it is the only manager/),
    });
    const { code, out } = await swarmctl(['leave', '--force']);
    expect({ code, out }).toEqual({
      code: 0,
      out:
        `Node ${anId('manager1')} left the cluster.\n` +
        `If the cluster has other managers, run "swarmctl node rm --force ${anId('manager1')}" on one of them.\n`,
    });
  });

  it('tells the worker where its cluster is now', async () => {
    expect(await swarmctl(['rejoin', '10.0.0.8:2377'])).toMatchObject({
      code: 0,
      out: `Node ${anId('worker1')} reconnected to its cluster at 10.0.0.8:2377, 10.0.0.9:2377.\n`,
    });
  });

  it('prints a token alone for scripts', async () => {
    expect((await swarmctl(['join-token', 'manager', '--quiet'])).out).toBe('SWMTKN-1-manager\n');
    expect((await swarmctl(['join-token', 'worker'])).out).toContain(
      '    swarmctl join --token SWMTKN-1-worker 10.0.0.1:2377 10.0.0.2:2377\n',
    );
  });
});

describe('completion', () => {
  it.each(['bash', 'zsh', 'fish'])('knows commands and flags in %s', async (shell) => {
    const { code, out } = await swarmctl(['completion', shell]);
    expect(code).toBe(0);
    expect(out).toContain('/service/create');
    expect(out).toContain("swarmctl node ls --format '{{.Hostname}}'");
  });
});

describe('apply', () => {
  const FILE = 'name: web\nimage: nginx\n---\nname: api\nimage: api:2\ndeploy: { replicas: 2 }\n';

  it('creates, then changes nothing the second time', async () => {
    const first = await swarmctl(['apply', '-f', '-'], { input: FILE });
    expect(first).toMatchObject({ code: 0, out: 'web: created\napi: created\n2 created, 0 updated, 0 unchanged\n' });
    expect(first.err).toContain('api: 2 of 2 tasks running');
    const versions = [...manager.services.values()].map(({ meta }) => meta.versionIndex);
    const second = await swarmctl(['apply', '-q', '-f', '-'], { input: FILE });
    expect(second).toEqual({
      code: 0,
      out: 'web: unchanged\napi: unchanged\n0 created, 0 updated, 2 unchanged\n',
      err: '',
    });
    expect([...manager.services.values()].map(({ meta }) => meta.versionIndex)).toEqual(versions);
  });

  it('changes what differs and keeps the count of forced updates', async () => {
    await swarmctl(['apply', '-dqf', '-'], { input: FILE });
    await swarmctl(['service', 'update', '-dq', '--force', 'api']);
    const changed = await swarmctl(['apply', '-dqf', '-'], { input: FILE.replace('replicas: 2', 'replicas: 4') });
    expect(changed.out).toBe('web: unchanged\napi: updated\n0 created, 1 updated, 1 unchanged\n');
    expect(manager.service('api').spec.mode).toEqual({ kind: 'replicated', replicas: 4 });
    expect(manager.service('api').spec.task.forceUpdate).toBe(1);
  });

  it('changes nothing when one document is bad, or would change a mode', async () => {
    const bad = await swarmctl(['apply', '-f', '-'], { input: FILE.replace('deploy:', 'deploi:') });
    expect(bad).toMatchObject({ code: 2, out: '' });
    expect(bad.err).toMatch(
      /^stdin:6:1: unknown key "deploi".*\nCannot apply: found 1 problem. Nothing was changed\.\n$/s,
    );
    expect(manager.services.size).toBe(0);
    await swarmctl(['service', 'create', '-d', '--name', 'api', '--mode', 'global', 'api:2']);
    const otherMode = await swarmctl(['apply', '-f', '-'], { input: FILE });
    expect(otherMode).toMatchObject({ code: 2, out: '' });
    expect(otherMode.err).toContain(
      'stdin:6:9: deploy.mode: cannot change the mode from global to replicated. ' +
        'Keep the mode, or remove the service first.\n',
    );
    expect(manager.services.size).toBe(1);
  });
});
