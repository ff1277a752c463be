import { buildTestImage, eventually, needsPrograms, runCommand, type WebAnswer } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { DOCKER, poolForFile } from '../docker-pool.ts';

const IMAGE = 'skep/web:1';
const WORKERS = ['w1', 'w2', 'w3'];
const WAIT = { timeoutMs: 45_000, what: 'the condition holds' };

describe('standalone containers on the pool', needsPrograms({ docker: DOCKER }), () => {
  const pool = poolForFile('dockerplain');
  const docker = (line: string, ...more: string[]) => pool.mustDocker(...line.split(' '), ...more);
  const attempt = (line: string, manager = 'w1') => pool.docker(line.split(' '), { on: pool.cluster.node(manager) });
  const on = (node: string) => `-e constraint:node==${node}`;
  const nodeOf = (name: string) => docker(`inspect -f {{.Node.Name}} ${name}`);
  const engineOf = (node: string) => pool.cluster.node(node).host.engine;
  const names = async (options: string) => (await docker(`ps --format {{.Names}} ${options}`)).split('\n');
  const inspect = async (name: string) => JSON.parse(await docker(`inspect ${name}`))[0];
  const fetchFrom = (node: string, url: string) => pool.cluster.node(node).host.probe().getJson<WebAnswer>(url);

  async function expectOnEveryNode(port: string, hostname: string) {
    const outside = pool.cluster.client.probe();
    for (const node of WORKERS) {
      const url = `http://${pool.cluster.node(node).host.address}:${port}/`;
      const answer = await eventually(() => outside.getJson<WebAnswer>(url), WAIT);
      expect(answer).toMatchObject({ hostname, client: pool.cluster.client.address });
      expect(await fetchFrom(node, `http://127.0.0.1:${port}/`)).toMatchObject({ hostname });
    }
  }

  afterEach(async () => {
    const ids = await docker('ps -aq --filter is-task=false');
    if (ids !== '') await docker('rm -fv', ...ids.split('\n'));
  });

  it('runs a command with its input, exit code and terminal, and frees the name after --rm', async () => {
    for (const node of ['w2', 'w3']) {
      const args = [
        ...`run --rm -i --name once ${on(node)} ${IMAGE} sh -c`.split(' '),
        'cat; env | grep -c constr; exit 3',
      ];
      expect(await pool.docker(args, { input: 'in\n' })).toMatchObject({ code: 3, stdout: 'in\n0\n' });
    }
    const command = `${DOCKER} run --rm -it ${on('w2')} ${IMAGE} tty`;
    const { stdout } = await runCommand(['script', '-qec', command, '/dev/null'], { env: pool.environment() });
    expect(stdout).toContain('/dev/pts/0');
  });

  it('spreads containers, explains a refusal, and copies an image to the chosen node', async () => {
    const ids = await Promise.all(WORKERS.map(() => docker(`create ${IMAGE}`)));
    expect((await Promise.all(ids.map(nodeOf))).sort()).toEqual(WORKERS);
    expect((await attempt(`create ${on('w9')} ${IMAGE}`)).stderr).toContain('must satisfy node==w9');
    expect((await attempt(`create --memory-reservation 4000g ${IMAGE}`)).stderr).toContain(
      'insufficient memory on 3 nodes',
    );
    expect((await attempt('create --pull never skep/absent')).stderr).toContain('No such image: skep/absent:latest');
    await pool.cluster.node('w2').host.importImage(await buildTestImage({ version: 'solo' }));
    expect(await docker(`run --rm ${on('w3')} skep/web:solo env`)).toContain('WEB_VERSION=solo');
  });

  it('gives a name to one container, under concurrent calls to two managers and across renames', async () => {
    const results = await Promise.all(
      ['w1', 'm1', 'w1', 'm1'].map((one) => attempt(`create --name only ${IMAGE}`, one)),
    );
    expect(results.filter(({ code }) => code === 0)).toHaveLength(1);
    expect(results.filter(({ stderr }) => stderr.includes('"/only" is already in use'))).toHaveLength(3);
    await docker(`create --name other ${IMAGE}`);
    expect((await attempt('rename other only')).stderr).toContain('"/only" is already in use');
    await docker('rename only first');
    await docker('rename other only');
    await engineOf(await nodeOf('first')).remove('first');
    await docker(`create --name first ${IMAGE}`);
    expect(await names('-a')).toEqual(['first', 'only']);
  });

  it('publishes a port on every node, for one running container or service at a time', async () => {
    await docker(`create --name aa -h aa -p 8080:80 ${on('w2')} ${IMAGE}`);
    await docker(`create --name bb -h bb -p 8080:80 ${on('w3')} ${IMAGE}`);
    const [first, second] = await Promise.all([attempt('start aa'), attempt('start bb', 'm1')]);
    const [winner, loser, refusal] = first.code === 0 ? ['aa', 'bb', second] : ['bb', 'aa', first];
    expect(refusal.stderr).toContain(`port is already allocated by container "${winner}"`);
    await expectOnEveryNode('8080', winner);
    const service = await pool.cluster.swarmctl(`service create --name taken -p 8080:80 ${IMAGE}`.split(' '));
    expect(service.stderr).toContain(`already published by container "${winner}"`);
    await docker(`kill ${winner}`);
    await docker(`start ${loser}`);
    await expectOnEveryNode('8080', loser);
    await docker(`stop ${loser}`);
    await pool.cluster.mustSwarmctl(`service create --name taken --replicas 0 -p 8080:80 ${IMAGE}`.split(' '));
    expect((await attempt('start aa')).stderr).toContain('port is already allocated by service "taken"');
    await pool.cluster.mustSwarmctl(['service', 'rm', 'taken']);
  });

  it('chooses dynamic ports that are unique in the pool, and keeps a loopback port on this node', async () => {
    const options = [`-P ${on('w2')}`, `-p 80 ${on('w3')}`, '-p 127.0.0.1::80'];
    await Promise.all(options.map((option, at) => docker(`run -d --name p${at} -h p${at} ${option} ${IMAGE}`)));
    const portOf = async (name: string) => /:(\d+)/.exec(await docker(`port ${name} 80`))?.[1] ?? '';
    const ports = await Promise.all(['p0', 'p1', 'p2'].map(portOf));
    expect(new Set(ports).size).toBe(3);
    await expectOnEveryNode(ports[0] ?? '', 'p0');
    await docker('restart p1');
    await expectOnEveryNode(await portOf('p1'), 'p1');
    expect(await fetchFrom('w1', `http://127.0.0.1:${ports[2]}/`)).toMatchObject({ hostname: 'p2' });
    expect((await inspect('p0')).HostConfig.PortBindings).toEqual({});
    expect((await inspect('p1')).HostConfig.PortBindings).toEqual({ '80/tcp': [{ HostIp: '', HostPort: '' }] });
  });

  it('keeps containers with their volume, and moves a volume only until it is used', async () => {
    const ids = await Promise.all(['w1', 'm1', 'm1', 'w1'].map((one) => attempt(`create -v shared:/d ${IMAGE}`, one)));
    expect(new Set(await Promise.all(ids.map(({ stdout }) => nodeOf(stdout.trim())))).size).toBe(1);
    await docker('volume create --label kind=data data');
    await docker(`run --rm -v data:/d ${on('w3')} ${IMAGE} touch /d/mark`);
    expect(await docker(`run --rm --mount source=data,target=/d ${IMAGE} ls /d`)).toBe('mark');
    expect((await attempt(`create -v data:/d ${on('w2')} ${IMAGE}`)).stderr).toContain('volume "data", which is on w3');
    expect(await docker('volume ls -q --filter label=kind=data')).toBe('data');
    expect((await engineOf('w1').request('GET', '/volumes/data')).status).toBe(404);
    expect((await attempt('volume rm shared')).stderr).toContain('volume is in use');
    await docker('volume rm data');
    expect(await docker(`run --rm -v data:/d ${on('w2')} ${IMAGE} ls /d`)).toBe('');
  });

  describe("for the client's next call, a container that has ended", () => {
    // Each container outlives the answer to its start, so that the cluster has recorded it as running.
    const runOnce = (options: string) => docker(`run --rm ${on('w3')} ${options} ${IMAGE} sleep 0.6`);

    it('has released its volume', async () => {
      await runOnce('-v brief:/d');
      await docker('volume rm brief');
      await docker(`create -v brief:/d ${on('w2')} ${IMAGE}`);
    });

    it('has released its reservation', async () => {
      const { MemTotal } = JSON.parse((await engineOf('w3').request('GET', '/info')).body);
      const most = `--memory-reservation ${Math.floor(MemTotal * 0.6)}`;
      for (let run = 0; run < 3; run += 1) await runOnce(most);
      await docker(`run -d --name busy ${most} ${on('w3')} ${IMAGE}`);
      await docker('kill busy');
      await runOnce(most);
    });

    it('has released its network and its port', async () => {
      await docker('network create brief');
      await runOnce('--network brief');
      await docker('network rm brief');
      await runOnce('-p 8083:80');
      await docker(`service create --detach --no-resolve-image --name next --replicas 0 -p 8083:80 ${IMAGE}`);
      await docker('service rm next');
    });
  });

  it('places a container with the one it depends on, and a bind mount on the node that took the call', async () => {
    const id = await docker(`run -d --name base -h base -v /scratch ${on('w3')} ${IMAGE}`);
    expect((await inspect('base')).Config.Env).toContain('constraint:node==w3');
    expect((await attempt(`create --pid container:${id} ${on('w2')} ${IMAGE}`)).stderr).toContain(
      'Create "base" again',
    );
    await docker('exec base touch /scratch/mark');
    expect(await docker(`run --rm --network container:base ${IMAGE} wget -qO- 127.0.0.1`)).toContain('"base"');
    expect(await docker(`run --rm --link base:peer ${IMAGE} wget -qO- peer`)).toContain('"base"');
    expect(await docker(`run --rm --volumes-from base ${IMAGE} ls /scratch`)).toBe('mark');
    await docker(`create --name child --link base:peer ${IMAGE}`);
    await docker('rm --link child/peer');
    expect((await inspect('child')).HostConfig.Links).toBeNull();
    const bound = await Promise.all([1, 2].map(() => docker(`create -v ${pool.configDirectory}:/c:ro ${IMAGE}`)));
    expect(await Promise.all(bound.map(nodeOf))).toEqual(['w1', 'w1']);
  });

  it('lets a program reach its peers on any node from its first instruction', async () => {
    const id = await docker('network create front');
    await docker(`run -d --name db -h dbhost --network ${id} --network-alias store -p 8081:80 ${on('w2')} ${IMAGE}`);
    const short = (await inspect('db')).Id.slice(0, 12);
    for (const [node, name] of [
      ['w2', 'db'],
      ['w3', 'store'],
      ['w1', 'linked'],
      ['w3', 'dbhost'],
      ['w1', short],
    ]) {
      const run = `run --rm --network front --link db:linked ${on(node)} ${IMAGE}`;
      expect(await docker(`${run} wget -qO- ${name}`), `${name} from ${node}`).toContain('"dbhost"');
    }
    const outside = `${pool.cluster.node('w1').host.address}:8081`;
    expect(await docker(`run --rm --network front ${on('w3')} ${IMAGE} wget -qO- ${outside}`)).toContain('"dbhost"');
    await docker('stop db');
    await docker('start db');
    await docker('rename db renamed');
    expect(await docker(`run --rm --network front ${on('w3')} ${IMAGE} wget -qO- renamed`)).toContain('"dbhost"');
    await expectOnEveryNode('8081', 'dbhost');
    const { HostConfig, NetworkSettings } = await inspect('renamed');
    expect([HostConfig.Dns, HostConfig.DnsSearch, HostConfig.DnsOptions]).toEqual([[], [], []]);
    expect(Object.keys(NetworkSettings.Networks)).toEqual(['front']);
    expect(NetworkSettings.Networks.front.NetworkID).toBe(id);
    expect(await names(`--filter network=${id}`)).toEqual(['renamed']);
  });

  it('joins several networks, with a fixed address, and connects and disconnects later', async () => {
    await docker('network create --subnet 10.77.0.0/24 left');
    await docker('network create --internal right.side');
    await docker(
      `run -d --name both -h both --network name=left,ip=10.77.0.10 --network right.side ${on('w2')} ${IMAGE}`,
    );
    expect(await docker(`run --rm --network left ${on('w3')} ${IMAGE} wget -qO- 10.77.0.10`)).toContain('"both"');
    expect(await docker(`run --rm --network right.side ${on('w3')} ${IMAGE} wget -qO- both.right.side`)).toContain(
      '"both"',
    );
    await docker(`create --name moved --network left ${on('w3')} ${IMAGE} wget -qO- both`);
    await docker('network connect right.side moved');
    await docker('network disconnect left moved');
    expect(await docker('start -a moved')).toContain('"both"');
    await docker('rm moved');
    expect((await inspect('both')).HostConfig.Dns).toEqual([]);
    await docker(`run -d --name late -h late ${on('w3')} ${IMAGE}`);
    await docker('network connect --alias extra left late');
    expect(await docker('exec both wget -qO- extra')).toContain('"late"');
    await docker('network disconnect left late');
    expect((await attempt('exec both wget -qO- extra')).stderr).toContain('bad address');
    expect(Object.keys((await engineOf('w3').inspect('late')).NetworkSettings.Networks)).toEqual(['bridge']);
    await docker('rm -f both');
    await docker('network rm left right.side');
  });

  it('lists and prunes over the pool, and spares what belongs to services', async () => {
    const job = 'service create --name keep --restart-condition none --mount type=volume,source=kept,target=/k';
    await pool.cluster.mustSwarmctl(`${job} --detach ${IMAGE} true`.split(' '));
    await eventually(async () => expect(await docker('ps -aq -f is-task=true -f exited=0')).not.toBe(''), WAIT);
    for (const node of WORKERS)
      await docker(`create --name c${node} -l tier=${node} -v v${node}:/v ${on(node)} ${IMAGE}`);
    await docker('start cw1');
    await docker('update --cpu-shares 512 cw2');
    expect((await inspect('cw2')).HostConfig.CpuShares).toBe(512);
    expect(await names('-n 2')).toEqual(['cw3', 'cw2']);
    expect(await names('-a -f since=cw1')).toEqual(['cw3', 'cw2']);
    expect(await names('-a -f before=cw3 -f label=tier')).toEqual(['cw2', 'cw1']);
    expect(await names('-f status=created -f volume=vw2')).toEqual(['cw2']);
    expect(await docker('ps -s --format {{.Size}}')).toContain('virtual');
    await docker('container prune -f --filter label!=tier=w3');
    expect(await names('-a')).toEqual(['cw3', 'cw1', expect.stringMatching(/^keep\.1\./)]);
    await docker('rm', await docker('ps -aq -f is-task=true'));
    await docker('volume prune -f');
    expect(await docker('volume ls -q -f name=vw2')).toBe('vw2');
    await docker('volume prune -af');
    expect((await docker('volume ls -q')).split('\n')).toEqual(['kept', 'vw1', 'vw3']);
  });

  it('reports the containers of a node that is down, and frees their names on request', async () => {
    const w3 = pool.cluster.node('w3');
    const id = await docker(`run -d --name lost -p 8082:80 ${on('w3')} ${IMAGE}`);
    await docker(`create --name stays -v far:/f ${on('w3')} ${IMAGE}`);
    await w3.kill();
    expect(await docker('ps --format', '{{.Names}} {{.Status}}')).toMatch(/^lost Unknown \(node w3 /);
    expect((await inspect('lost')).State.Status).toBe('unknown');
    expect((await attempt('start stays')).stderr).toContain('Container stays is unavailable: node w3');
    expect((await attempt(`create --name lost ${IMAGE}`)).stderr).toContain('already in use');
    expect((await attempt(`create -v far:/f ${IMAGE}`)).stderr).toContain('volume "far", which is on w3');
    expect((await attempt('rm lost')).stderr).toContain('docker rm --force');
    await docker('rm -f lost');
    await docker(`run -d --name lost -p 8082:80 ${IMAGE}`);
    await w3.start();
    await eventually(async () => expect((await w3.host.engine.list()).map(({ Id }) => Id)).not.toContain(id), WAIT);
    expect(await docker('inspect -f {{.State.Status}} stays')).toBe('created');
    await w3.kill();
    await pool.cluster.mustSwarmctl(['node', 'rm', '--force', 'w3']);
    expect((await attempt(`create -v far:/f ${IMAGE}`)).stderr).toContain('"far" is on node w3, which has left');
    await pool.cluster.mustSwarmctl(['volume', 'release', 'far']);
    await eventually(() => docker(`create --name stays -v far:/f ${IMAGE}`), WAIT);
  });
});
