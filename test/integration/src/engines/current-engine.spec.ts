import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { DiagnoseNetworkResponse } from '@skep/contracts';
import { chosenEngine, type ClusterNode, eventually, mustRunCommand, useEngine } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf } from '../cluster-fixture.ts';

// What current engines, tools and kernels do differently, whichever engine the other specs run on.
if (chosenEngine() === 'system') await useEngine('current');

const fixture = clusterForFile('it-current', { managers: 1, workers: 2 });
const TIMEOUT_MS = 60_000;

/** w1 is as the lab makes it. w2 has no br_netfilter, and its worker has the unit's umask and read-only file system. */
let w1: ClusterNode;
let w2: ClusterNode;

const CONFINE = `
set -eu
umask 077
mount -t tmpfs none /proc/sys/net/bridge
mount --rbind -o ro "$0" "$0"
exec "$@"`;

async function restartW2(env = {}) {
  await w2.stop();
  await w2.start(env, ['unshare', '--mount', 'sh', '-c', CONFINE, `${dirname(w2.host.directory)}/engine`]);
}

function on(node: ClusterNode, script: string) {
  return mustRunCommand([...node.host.enterCommand, 'sh', '-ec', script]);
}

async function docker(node: ClusterNode, ...args: string[]) {
  return (await mustRunCommand(['docker', '-H', `unix://${node.host.dockerSocket}`, ...args])).trim();
}

function swarmctl(line: string) {
  return fixture.cluster.mustSwarmctl(line.split(' '));
}

function soon(check: () => Promise<unknown>, what: string) {
  return eventually(check, { timeoutMs: TIMEOUT_MS, what });
}

/** What a user other than root gets from a web server; empty when there is no answer. */
async function get(node: ClusterNode, container: string, host: string) {
  const script = `timeout 2 wget -q -O - http://${host}/cgi-bin/index.cgi 2> /dev/null || true`;
  return await docker(node, 'exec', '--user', '1000', container, 'sh', '-c', script);
}

async function taskOn(node: ClusterNode, service: string) {
  for (const task of await fixture.running(service, 2)) {
    if ((await fixture.workerOf(task)) === node) return containerOf(task);
  }
  throw new Error(`no task of ${service} on ${node.name}`);
}

function endpointOf(node: ClusterNode, container: string, network: string, field = 'IPAddress') {
  return docker(node, 'inspect', '-f', `{{(index .NetworkSettings.Networks "${network}").${field}}}`, container);
}

async function doctor(...args: string[]) {
  const { stdout } = await fixture.cluster.swarmctl(['doctor', ...args, '--duration', '1s', '--format', 'json']);
  const { nodes, findings } = JSON.parse(stdout) as DiagnoseNetworkResponse;
  const nameOf = (id: string) => nodes.find(({ nodeId }) => nodeId === id)?.hostname;
  const errors = findings.filter(({ severity }) => severity === 'error');
  return { nodes, findings, errors: errors.map(({ code, nodeId }) => `${code} ${nameOf(nodeId)}`) };
}

/**
 * The worker repairs drift by itself, perhaps before the doctor looks; so the damage is done again until it is seen.
 */
function expectFinding(damage: () => Promise<unknown>, error: string) {
  return soon(async () => {
    await damage();
    expect((await doctor('network')).errors).toContain(error);
  }, error);
}

beforeAll(async () => {
  [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
  await restartW2();
  await on(w2, 'sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0');
  await on(w2, '! ip link show skep-gw0 || ip link set skep-gw0 type bridge nf_call_iptables 0');
  await swarmctl('network create --attachable front');
  await swarmctl('network create back');
  await swarmctl('service create --quiet --mode global --name web --network front -p 8080:80 skep/web:1');
  await swarmctl('service create --quiet --mode global --name db --network back skep/web:1');
});

describe('on a current engine', () => {
  it('tasks reach each other across nodes by name, as any user', async () => {
    for (const node of [w1, w2]) {
      const task = await taskOn(node, 'web');
      const answers = [await get(node, task, 'web'), await get(node, task, 'web')];
      expect(new Set(answers.map((answer) => (JSON.parse(answer) as { hostname: string }).hostname)).size).toBe(2);
    }
  });

  it('attached containers work across nodes with a random MAC address, and with one of their own', async () => {
    await docker(
      w1,
      'run',
      '-d',
      '--name',
      'chosen',
      '--network',
      'front',
      '--mac-address',
      '06:00:00:00:00:07',
      'skep/web:1',
    );
    await docker(w2, 'run', '-d', '--name', 'random', '--network', 'front', 'skep/web:1');
    const [chosen, random] = [await endpointOf(w1, 'chosen', 'front'), await endpointOf(w2, 'random', 'front')];
    await soon(async () => expect(await get(w1, 'chosen', 'random')).toContain(`"client":"${chosen}"`), 'to w2');
    await soon(async () => expect(await get(w2, 'random', 'chosen')).toContain(`"client":"${random}"`), 'to w1');
    expect(await docker(w1, 'exec', 'chosen', 'cat', '/sys/class/net/eth0/address')).toBe('06:00:00:00:00:07');
  });

  it("a resolv.conf that an attached container's user has mounted is left alone", async () => {
    const file = `${w1.host.directory}/own-resolv.conf`;
    writeFileSync(file, 'nameserver 127.0.0.9\n');
    await docker(
      w1,
      'run',
      '-d',
      '--name',
      'own',
      '--network',
      'front',
      '-v',
      `${file}:/etc/resolv.conf`,
      'skep/web:1',
    );
    await soon(async () => expect(await get(w2, 'random', 'own')).not.toBe(''), 'the container taken on');
    expect(readFileSync(file, 'utf8')).toBe('nameserver 127.0.0.9\n');
  });

  it('networks are isolated with and without br_netfilter, and published ports still lead across', async () => {
    expect(await on(w2, 'ip -d link show skep-gw0')).toContain('nf_call_iptables 0');
    for (const node of [w1, w2]) {
      const [web, db] = [await taskOn(node, 'web'), await taskOn(node, 'db')];
      const address = await endpointOf(node, web, 'skep_gw');
      // The tables alone must hold: the ports are isolated only a moment after a container starts.
      await on(
        node,
        'for port in $(ip -br link show master skep-gw0 | cut -d@ -f1); ' +
          'do bridge link set dev "$port" isolated off; done',
      );
      expect(await get(node, db, address)).toBe('');
      expect(await get(node, db, await endpointOf(node, web, 'front'))).toBe('');
      // In turn, so one of each pair goes to the replica on the same node.
      for (const client of [db, db, web, web])
        expect(await get(node, client, `${node.host.address}:8080`)).not.toBe('');
    }
  });

  it("published ports need no rule in the engine's chains, and nobody can route to a container", async () => {
    expect(await on(w1, 'iptables -S DOCKER')).toMatch(/^-A DOCKER ! -i skep-gw0 -o skep-gw0 -j ACCEPT$/m);
    const { client } = fixture.cluster;
    const address = await endpointOf(w1, await taskOn(w1, 'web'), 'skep_gw');
    await client.exec(['ip', 'route', 'replace', `${address}/32`, 'via', w1.host.address]);
    const fetch = (host: string) =>
      client.exec(['curl', '--silent', '--noproxy', '*', '--max-time', '2', `http://${host}/health`]);
    expect((await fetch(address)).stdout).toBe('');
    expect((await fetch(`${w1.host.address}:8080`)).stdout).toBe('ok\n');
    await soon(async () => {
      await on(w1, 'nft flush table inet skep_isolation');
      expect((await fetch(address)).stdout).toBe('ok\n');
    }, 'that only our table stood in the way');
    await soon(async () => expect((await fetch(address)).stdout).toBe(''), 'the table repaired');
  });

  it('nft works as a resident, and policy rules carry the protocol that systemd-networkd respects', async () => {
    expect(readFileSync(w1.process.logFile, 'utf8')).not.toContain('nft-interactive-failed');
    const rules = (await on(w1, 'ip -d rule show')).match(/^9[678]:.*/gm);
    expect(rules).toEqual(Array(3).fill(expect.stringContaining('proto kernel')));
  });
});

describe('the doctor', () => {
  it('finds no error on healthy nodes, and tells what they run', async () => {
    const { nodes, errors, findings } = await doctor();
    expect(errors, JSON.stringify(findings)).toEqual([]);
    expect(findings.map(({ code }) => code)).not.toContain('check-failed');
    const { ServerVersion } = await w1.host.engine.json<{ ServerVersion: string }>('GET', '/info');
    expect(nodes.map(({ system }) => system?.engineVersion)).toEqual([ServerVersion, ServerVersion]);
  });

  it('finds tasks that other nodes cannot reach although the nodes can', async () => {
    const pid = await docker(w1, 'inspect', '-f', '{{.State.Pid}}', await taskOn(w1, 'db'));
    const mac = (await on(w1, `nsenter -t ${pid} -n ip -br link show eth1`)).split(/\s+/)[2];
    await on(w1, `nsenter -t ${pid} -n ip link set eth1 address 06:00:00:00:00:08`);
    expect((await doctor('network')).errors).toContain('container-path-broken w2');
    await on(w1, `nsenter -t ${pid} -n ip link set eth1 address ${mac}`);
  });

  it('finds a resolv.conf that only root can read, which a restart of the worker repairs', async () => {
    const task = await taskOn(w2, 'web');
    chmodSync(await docker(w2, 'inspect', '-f', '{{.ResolvConfPath}}', task), 0o600);
    expect((await doctor('network')).errors).toEqual(['container-resolv-conf w2']);
    await restartW2();
    await soon(async () => expect(await get(w2, task, 'web')).not.toBe(''), 'names for every user');
  });

  it('finds names that a firewall keeps from containers', async () => {
    await on(
      w1,
      "nft 'add table ip wall; add chain ip wall c { type filter hook input priority 0; }; " +
        "add rule ip wall c udp dport 53 drop'",
    );
    expect((await doctor('network')).errors).toContain('container-names w1');
    await on(w1, 'nft delete table ip wall');
  });

  it('finds networks that are not isolated', async () => {
    const ports =
      'for port in $(ip -br link show master skep-gw0 | cut -d@ -f1); ' +
      'do bridge link set dev "$port" isolated off; done';
    await expectFinding(() => on(w2, `${ports}; nft flush table bridge skep_isolation`), 'isolation-broken w2');
  });

  it('finds a kernel that cannot isolate or tunnel, whose node then starts no task and says why', async () => {
    const directory = `${w2.host.directory}/poor-kernel`;
    mkdirSync(directory, { recursive: true });
    const real = async (program: string) => (await mustRunCommand(['sh', '-c', `command -v ${program}`])).trim();
    const refuse = 'echo "Error: Operation not supported" >&2; exit 1';
    const standIns = {
      nft: `[ "$1" = -f ] || exec ${await real('nft')} "$@"
text=$(cat); case $text in *'table bridge'*) ${refuse} ;; esac; printf '%s\\n' "$text" | ${await real('nft')} "$@"`,
      ip: `case $* in *'trial type vxlan'*) ${refuse} ;; esac; exec ${await real('ip')} "$@"`,
    };
    for (const [name, script] of Object.entries(standIns)) {
      writeFileSync(`${directory}/${name}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    await restartW2({ PATH: `${directory}:${process.env['PATH']}` });
    await swarmctl('service create --detach --name late --constraint node.hostname==w2 skep/web:1');
    await soon(async () => {
      expect(await swarmctl('node ls')).toContain('Network fault');
      expect(await swarmctl('node inspect w2')).toContain('Load the kernel module br_netfilter');
    }, 'a fault that keeps tasks off the node');
    expect(await w2.host.engine.list(['com.docker.swarm.service.name=late'])).toEqual([]);
    const { errors, findings } = await doctor();
    expect(errors).toContain('isolation-unavailable w2');
    expect(findings.map(({ remedy }) => remedy)).toContainEqual(expect.stringContaining('modprobe -a vxlan'));
  });

  it('finds an engine that is down', async () => {
    await w1.host.stopEngine();
    expect((await doctor('--node', 'w1')).errors).toContain('engine-unusable w1');
  });
});
