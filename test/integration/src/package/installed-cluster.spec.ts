import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { buildTestImage, eventually, mustRunCommand, type WebAnswer } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, beforeEach } from 'vitest';
import { needsPackages } from '../needs-packages.ts';
import { copyDeb } from '../packages.ts';
import { PrivateNetwork, SuiteMachine } from '../suite-machine.ts';
import { suiteRoot } from '../suite-root.ts';

const INSTALL = 'apt-get install --yes --no-install-recommends';
const CREATE = 'service create --quiet --no-resolve-image --update-monitor 1s';
const IMAGE = 'skep/web:1';
const NOBODY = '65534';

let directory = '';
let network: PrivateNetwork | undefined;
const machines: SuiteMachine[] = [];
let one: SuiteMachine;
let two: SuiteMachine;
let importImage = '';

beforeAll(async () => {
  directory = mkdtempSync('/var/tmp/skep-installed-');
  const shared = `${directory}/shared`;
  const deb = await copyDeb(shared);
  const makeNextVersion = `mv "$0" skep.deb; dpkg-deb --raw-extract skep.deb next
    sed -i 's/^Version: .*/&+next/' next/DEBIAN/control; dpkg-deb -Znone --build next next.deb`;
  await mustRunCommand(['sh', '-ec', makeNextVersion, deb], { cwd: shared, timeoutMs: 120_000 });
  const image = await buildTestImage();
  writeFileSync(`${shared}/image.tar`, image.archive);
  importImage = `docker import ${image.changes.map((change) => `-c '${change}'`).join(' ')} /mnt/image.tar ${IMAGE}`;
  const root = await suiteRoot(`${shared}/skep.deb`);
  const net = (network = await PrivateNetwork.create());
  const boot = async (name: string, address: string) => {
    const machine = await SuiteMachine.boot({
      name,
      address,
      network: net,
      root,
      shared,
      directory: `${directory}/${name}`,
    });
    machines.push(machine);
    return machine;
  };
  one = await boot('one', '10.77.0.1');
  two = await boot('two', '10.77.0.2');
}, 1_200_000);

afterAll(async () => {
  await Promise.all(machines.map((machine) => machine.destroy()));
  await network?.destroy();
  rmSync(directory, { recursive: true, force: true });
});

beforeEach(() =>
  onTestFailed(async () => {
    for (const machine of machines) {
      const { stdout } = await machine.attempt('journalctl --no-pager --lines=30 -u skep-manager -u skep-worker');
      console.error(`The log of ${machine.name}:\n${stdout}`);
    }
  }),
);

const soon = <T>(what: string, attempt: () => Promise<T>) =>
  eventually(attempt, { what, timeoutMs: 90_000, intervalMs: 500 });

const lines = (text: string) => text.split('\n').filter(Boolean);

/** Whether a unit is running, and whether it starts at boot. */
const unit = async (machine: SuiteMachine, name: string) =>
  lines((await machine.attempt(`systemctl is-active ${name} || true; systemctl is-enabled ${name}`)).stdout).join(' ');

const containers = async (machine: SuiteMachine, service: string) =>
  lines(await machine.run(`docker ps --quiet --filter label=com.docker.swarm.service.name=${service}`));

const task = async (machine: SuiteMachine, service: string) => {
  const [id] = await containers(machine, service);
  if (id === undefined) throw new Error(`${machine.name} runs no task of ${service}`);
  return id;
};

const addresses = async (machine: SuiteMachine, container: string) =>
  (
    await machine.run(`docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' ${container}`)
  ).split(' ');

const hostnames = (answers: string) =>
  new Set(lines(answers).map((line) => (line.startsWith('{') ? (JSON.parse(line) as WebAnswer).hostname : line)));

/** The hostnames of the replicas that answer a non-root process in a container, and "failed" if a request fails. */
const answering = async (machine: SuiteMachine, container: string, host: string, count = 1) =>
  hostnames(await machine.run(`docker exec --user ${NOBODY} ${container} get-many http://${host}/ ${count}`));

async function replicas() {
  const list =
    'docker ps -q -f label=com.docker.swarm.service.name=web | xargs -r docker inspect -f {{.Config.Hostname}}';
  const names = new Set(lines(`${await one.run(list)}\n${await two.run(list)}`));
  expect(names.size).toBe(3);
  return names;
}

/** With 40 requests, random balancing misses one of three replicas less than once in a million runs. */
async function expectEveryReplicaAnswers() {
  for (const machine of machines) {
    expect(await answering(machine, await task(machine, 'web'), 'web', 40)).toEqual(await replicas());
  }
}

async function expectPublished() {
  for (const [client, node] of [
    [one, two],
    [two, one],
  ] as const) {
    const answers = await client.run(
      `curl -sS -m 5 -H 'Connection: close' -w '\\n' 'http://${node.address}:8080/?[1-40]'`,
    );
    expect(hostnames(answers)).toEqual(await replicas());
    expect(new Set(lines(answers).map((line) => (JSON.parse(line) as WebAnswer).client))).toEqual(
      new Set([client.address]),
    );
  }
}

const untilNodes = (...expected: RegExp[]) =>
  soon(`nodes like ${expected.join(', ')}`, async () => {
    const listed = await one.run('swarmctl node ls');
    for (const row of expected) expect(listed).toMatch(row);
  });

const LEADER = /one +Ready +Active +Leader/;
const WORKER = /two +Ready +Active(?! +(Reachable|Unreachable|Leader))/;
const MANAGER = /two +Ready +Active +Reachable/;

// Each test continues from the state that the previous one left.
describe("two machines with Debian's newest suite and the .deb", await needsPackages(['systemd-container']), () => {
  let joinCommand = '';

  it('form a cluster with "apt install" and "swarmctl init"', async () => {
    const { code, stdout, stderr } = await one.attempt(`${INSTALL} /mnt/skep.deb > /tmp/apt.log 2>&1 && swarmctl init`);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    joinCommand = /swarmctl join --token .*/.exec(stdout)?.[0] ?? '';
    expect(joinCommand).toMatch(/ 10\.77\.0\.1:2377$/);
    await untilNodes(LEADER);
    expect(await one.run('cat /etc/needrestart/conf.d/skep.conf')).toContain('skep-manager');
  });

  it('add a worker with "apt install" and the printed command', async () => {
    expect(await two.run(`${INSTALL} /mnt/skep.deb && ${joinCommand}`)).toContain('joined the cluster as a worker');
    await untilNodes(LEADER, WORKER);
    expect(await unit(two, 'skep-manager')).toBe('inactive disabled');
  });

  it('serve the Docker API, with an image that needs no registry', async () => {
    const inPool = (script: string) => one.run(`export DOCKER_HOST=unix:///run/skep/docker-api.sock; ${script}`);
    const mount = 'type=bind,source=/var/run/docker.sock,target=/docker.sock';
    await inPool(importImage.replace(IMAGE, 'pooled:1'));
    await inPool(`docker ${CREATE} --name pooled --mode global --mount ${mount} pooled:1`);

    expect(await inPool(`docker exec ${await task(two, 'pooled')} echo from two`)).toContain('from two');
    // The unit's sandbox lets the workers read and stage single layers.
    expect(await two.run('stat -c %a /var/lib/skep/worker/layers')).toBe('700');
    expect(await one.run('journalctl -u skep-worker -u skep-manager')).not.toMatch(/image-(read|copied)-whole/);
    const pid = (await one.run(`docker inspect -f {{.State.Pid}} ${await task(one, 'pooled')}`)).trim();
    expect(await one.run(`docker -H unix:///proc/${pid}/root/docker.sock node ls`)).toMatch(WORKER);

    await inPool('docker service rm pooled');
    await soon('no task is left', async () => {
      for (const machine of machines) expect(await containers(machine, 'pooled')).toEqual([]);
    });
  });

  it('run three replicas on both', async () => {
    for (const machine of machines) await machine.run(importImage);
    // Two machines and another test share the processors, so a worker's restart can outlast the default of 4 s.
    await one.run('swarmctl cluster update --node-down-grace 30s');
    await one.run(`
      swarmctl network create --attachable front
      swarmctl network create back
      printf hunter2 | swarmctl secret create pass
      swarmctl ${CREATE} --name web --replicas 3 --network front -p 8080:80 \\
        --secret source=pass,uid=${NOBODY},mode=0400 ${IMAGE}
      swarmctl ${CREATE} --name other --mode global --network back ${IMAGE}`);
    const counts = [(await containers(one, 'web')).length, (await containers(two, 'web')).length];
    expect(counts.sort()).toEqual([1, 2]);
  });

  it('resolve names and balance the virtual address across nodes, for a non-root user', async () => {
    await soon('an answer from every replica', expectEveryReplicaAnswers);
    await expectEveryReplicaAnswers();
  });

  it("publish the port on both nodes, and keep the client's address", expectPublished);

  it('give the secret to its owner only', async () => {
    for (const machine of machines) {
      const read = async (user: string) =>
        machine.attempt(`docker exec --user ${user} ${await task(machine, 'web')} cat /run/secrets/pass`);
      expect(await read(NOBODY)).toMatchObject({ code: 0, stdout: 'hunter2' });
      expect((await read('1000')).stderr).toContain('Permission denied');
    }
  });

  it('connect a plain container across nodes, in both directions', async () => {
    await two.run(`docker run --detach --name plain --hostname plain --network front ${IMAGE}`);
    await soon('names in the container', async () =>
      expect(await answering(two, 'plain', 'web')).not.toContain('failed'),
    );
    expect(await answering(two, 'plain', 'web', 40)).toEqual(await replicas());
    const [address = ''] = await addresses(two, 'plain');
    expect(await answering(one, await task(one, 'web'), address)).toEqual(new Set(['plain']));
  });

  it.each([1, 0])('isolate networks from each other, with bridge filtering set to %i', async (setting) => {
    const file = '/proc/sys/net/bridge/bridge-nf-call-iptables';
    // Without the br_netfilter module the file is missing, and filtering is off.
    for (const machine of machines) await machine.run(`[ ! -e ${file} ] || echo ${setting} > ${file}`);
    const local = await addresses(one, await task(one, 'web'));
    expect(local).toContainEqual(expect.stringMatching(/^10\.199\./));
    const remote = (await addresses(two, await task(two, 'web'))).filter((address) => !address.startsWith('10.199.'));
    const intruder = await task(one, 'other');
    const answers = await Promise.all(['web', ...local, ...remote].map((host) => answering(one, intruder, host)));
    expect(answers.flatMap((set) => [...set])).toEqual(answers.map(() => 'failed'));
    expect(await answering(one, intruder, 'other', 4)).not.toContain('failed');
    await expectEveryReplicaAnswers();
    await expectPublished();
  });

  it('keep the policy rules when systemd-networkd restarts', async () => {
    const rules = async () => lines(await two.run('ip rule')).filter((rule) => /^9[678]:/.test(rule));
    const before = await rules();
    expect(before).not.toEqual([]);
    // The worker would restore the rules. The foreign rule shows when systemd-networkd has done its cleaning.
    await two.run(
      'systemctl stop skep-worker; ip rule add pref 500 fwmark 5 table 5; systemctl restart systemd-networkd',
    );
    try {
      await soon('the removal of a foreign rule', async () => (await two.run('ip rule show pref 500')) === '');
      expect(await rules()).toEqual(before);
    } finally {
      await two.run('systemctl start skep-worker');
    }
  });

  it('upgrade the package while containers keep running', async () => {
    const running = 'docker ps --quiet | xargs docker inspect -f "{{.Id}} {{.State.Pid}}" | sort';
    const daemons = 'systemctl show --property=MainPID --value skep-manager skep-worker';
    const before = await Promise.all(machines.map((machine) => machine.run(running)));
    const formerPids = lines(await one.run(daemons));
    await one.run(`${INSTALL} /mnt/next.deb && swarmctl service ls`);
    await two.run(`${INSTALL} /mnt/next.deb`);
    expect(lines(await one.run(daemons)).filter((pid) => pid === '0' || formerPids.includes(pid))).toEqual([]);
    expect(await unit(two, 'skep-manager')).toBe('inactive disabled');
    await untilNodes(LEADER, WORKER);
    await expectEveryReplicaAnswers();
    expect(await Promise.all(machines.map((machine) => machine.run(running)))).toEqual(before);
  });

  it('pass every check of "swarmctl doctor"', async () => {
    // It fails until both workers have reconnected after the upgrade.
    await soon('a clean report', async () => {
      const { code, stdout, stderr } = await one.attempt('swarmctl doctor');
      expect(code, stdout + stderr).toBe(0);
    });
    // Docker's default, with which Skep works.
    await one.run('f=/proc/sys/net/bridge/bridge-nf-call-iptables; [ ! -e $f ] || echo 1 > $f');
    const report = JSON.parse(await one.run('swarmctl doctor --duration 1s --format json || true'));
    expect(JSON.stringify(report)).not.toContain('kernel-setting');
    const used = Number.parseInt(
      await one.run('df --output=pcent /var/lib/skep /var/lib/docker | sort -n | tail -1'),
      10,
    );
    // Other tests write to the same disk meanwhile.
    for (const { system } of report.nodes) expect(Math.abs(system.diskUsedPercent - used)).toBeLessThanOrEqual(2);
  });

  it('come back after a reboot', async () => {
    await Promise.all(machines.map((machine) => machine.reboot()));
    await untilNodes(LEADER, WORKER);
    expect(await unit(two, 'skep-manager')).toBe('inactive disabled');
    await soon('the published port', async () => {
      expect(await one.run('swarmctl service ls')).toMatch(/web +replicated +3\/3/);
      expect(await two.run(`curl -sS -m 2 http://${one.address}:8080/`)).toContain('"version":"1"');
    });
    await soon('names across nodes', async () => {
      expect((await answering(two, await task(two, 'other'), 'other', 30)).size).toBe(2);
      expect(await answering(two, await task(two, 'other'), 'other', 10)).not.toContain('failed');
    });
  });

  it('start and stop the manager on promotion and demotion', async () => {
    await one.run('swarmctl node promote two');
    await untilNodes(MANAGER);
    expect(await unit(two, 'skep-manager')).toBe('active enabled');
    await soon('the demotion', () => one.run('swarmctl node demote two'));
    await soon('the end of the manager', async () => (await unit(two, 'skep-manager')) === 'inactive disabled');
    await soon('the removal of its log', () => two.run('test ! -e /var/lib/skep/raft/member.json'));
  });

  it('start a new cluster after leaving, and ignore an interface that is down', async () => {
    await two.run('docker rm --force plain; swarmctl leave');
    await one.run('swarmctl node rm --force two');
    await two.run('ip link add spare type veth peer name peer; ip address add 10.78.0.2/24 dev spare');
    await two.run('ip link set spare up; ip link set peer up');
    const ambiguous = await two.attempt('swarmctl init');
    expect(ambiguous.stderr).toMatch(/several \(10\.77\.0\.2 on host0, 10\.78\.0\.2 on spare\)/);
    expect(await two.run('ip link set spare down; swarmctl init')).toContain(' 10.77.0.2:2377');
    await two.run('swarmctl leave --force');
  });

  it('warn of an unusable engine, and stop the idle manager after joining as a worker', async () => {
    await two.run('systemctl stop docker.socket docker');
    const joined = await two.attempt(joinCommand.replace(/:2377$/, ''));
    expect(joined).toMatchObject({ code: 0, stderr: expect.stringContaining('Docker Engine is unusable') as unknown });
    expect(await unit(two, 'skep-manager')).toBe('inactive disabled');
    await two.run('systemctl start docker');
    await untilNodes(WORKER);
    await two.run('swarmctl leave');
    await one.run('swarmctl node rm --force two');
  });

  it('leave nothing behind on a purge after leaving', async () => {
    await two.run('apt-get purge --yes skep');
    expect(await two.run('find /etc /usr /var/lib -xdev -name "*skep*" -o -name swarmctl')).toBe('');
  });

  it('add a manager with "apt install" and a manager token', async () => {
    const token = await one.run('swarmctl join-token manager --quiet');
    await two.run(`${INSTALL} /mnt/skep.deb && swarmctl join --token ${token} ${one.address} && swarmctl node ls`);
    await untilNodes(LEADER, MANAGER);
    expect(await unit(two, 'skep-manager')).toBe('active enabled');
  });

  it.each(['remove', 'purge'])('keep a member\'s state on "apt %s", and resume when reinstalled', async (verb) => {
    await two.run(`apt-get ${verb} --yes skep`);
    expect((await two.attempt('systemctl is-active skep-manager skep-worker')).stdout).toBe('inactive\ninactive\n');
    await two.run(`${INSTALL} /mnt/skep.deb`);
    expect([await unit(two, 'skep-manager'), await unit(two, 'skep-worker')]).toEqual([
      'active enabled',
      'active enabled',
    ]);
    await untilNodes(/one +Ready +Active +(Leader|Reachable)/, /two +Ready +Active +(Leader|Reachable)/);
  });
});
