import { formatPort } from '@skep/compose/values';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';
import { LISTS } from './service-flags.ts';

let manager: FakeManager;
const run = (line: string, input = '') =>
  runCommandLine(line.split(' '), { input, environment: { SKEP_HOST: manager.address } });

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

const portsOfWeb = () => manager.service('web').spec.endpoint?.ports.map(formatPort);

describe('--publish-rm', () => {
  const all = ['*:8080->80/tcp', '*:8081->80/tcp', '*:8081->80/udp'];

  it.each([
    ['8081:80', ['*:8081->80/tcp']],
    ['8081:80/udp', ['*:8081->80/udp']],
    ['published=8080,target=80', ['*:8080->80/tcp']],
    ['8099:80', []],
    ['target=80,mode=host', []],
    ['10.0.0.1:8080:80', []],
    ['80/tcp', ['*:8080->80/tcp', '*:8081->80/tcp']],
    ['80', all],
  ])('%s closes %j', async (given, closed: readonly string[]) => {
    await run('service create -d --name web -p 8080:80 -p 8081:80 -p 8081:80/udp nginx');
    const { code, err } = await run(`service update -d --publish-rm ${given} web`);
    expect(portsOfWeb()).toEqual(all.filter((port) => !closed.includes(port)));
    expect({ code, warns: err.includes('matches nothing') }).toEqual({ code: 0, warns: closed.length === 0 });
  });

  it('finds a port by the number that the allocator chose', async () => {
    await run('service create -d --name web -p 80 -p 8080:80 nginx');
    const web = manager.service('web');
    const ports = web.endpoint.ports.map((port) => ({ ...port, publishedPort: port.publishedPort || 30_000 }));
    manager.services.set(web.id, { ...web, endpoint: { ...web.endpoint, ports } });
    await run('service update -d --publish-rm 30000:80 web');
    expect(portsOfWeb()).toEqual(['*:8080->80/tcp']);
  });
});

describe('a removal that matches nothing', () => {
  const values: Record<string, string> = {
    publish: '81',
    affinity: 'weight=5,node=node.role==worker',
    'placement-pref': 'spread=node.labels.zone',
    'security-opt': 'seccomp',
  };

  it.each(LISTS.map(({ name }) => name))('is reported for --%s-rm, and changes nothing', async (name) => {
    await run('service create -d --name web -e A=1 -p 8080:80 nginx');
    const before = manager.service('web');
    const given = values[name] ?? 'absent';
    const { code, err } = await run(`service update -d --${name}-rm ${given} web`);
    expect(code).toBe(0);
    expect(err).toContain(`warning: --${name}-rm "${given}" matches nothing in service web`);
    expect(manager.service('web')).toEqual(before);
  });

  it('is reported for the labels of a node', async () => {
    await run('node update --label-add a=1 node-1');
    expect(await run('node update --label-rm a --label-rm b node-1')).toMatchObject({
      code: 0,
      err: 'warning: --label-rm "b" matches no label of node node-1, so it removed nothing.\n',
    });
  });
});

describe('a flag without effect', () => {
  it.each([
    ['service create -d --replicas 2 --replicas 3 nginx', '--replicas was given more than once'],
    ['service create -d -e A=1 -e A=2 nginx', '--env sets A more than once'],
    ['service create -d --mount src=one,dst=/d --mount src=two,dst=/d nginx', '--mount "src=one,dst=/d" is overridden'],
    ['service create -d --log-opt =1 nginx', '--log-opt "=1" is ignored'],
    ['service create -d --timeout 1s nginx', '--timeout has no effect together with --detach'],
    ['service update -d --tty --no-tty web', '--tty and --no-tty contradict each other'],
    ['service update -d --no-autoscale --autoscale-max 3 web', '--autoscale-max has no effect together'],
    ['service ls -q --format json', '--quiet has no effect together with --format'],
    ['service ls -q --format {{.Name}}', '--format has no effect together with --quiet'],
    ['service inspect --pretty --format json web', '--format has no effect together with --pretty'],
    ['join --token one --token two 10.0.0.1', '--token was given more than once with different values;'],
  ])('is named: %s', async (line, warning) => {
    await run('service create -d --name web nginx');
    const { code, err } = await run(line);
    expect(code).toBe(0);
    expect(err.trimEnd().split('\n')).toEqual([expect.stringContaining(`warning: ${warning}`)]);
  });

  it('is not suspected where every flag counts', async () => {
    const lists = '-e A=1 -e A=1 -e B=2 -p 80:80 -p 81:80 --mount src=one,dst=/a --mount src=two,dst=/b';
    expect((await run(`service create -d -d --name web ${lists} nginx`)).err).toBe('');
    expect((await run('service update -d --env-rm A --env-add A=2 --mount-rm /a web')).err).toBe('');
  });

  it('loses to a later =false', async () => {
    const { err } = await run('service create -d --name web --read-only --read-only=false nginx');
    expect(err).toContain('--read-only was given more than once');
    expect(manager.service('web').spec.task.container.readOnly).toBe(false);
  });
});
