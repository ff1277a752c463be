import { eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SuiteMachine } from '../suite-machine.ts';
import { DataCentre, IMAGE } from './data-centre.ts';

const ADD = 'node add --package /mnt/dist';

let centre: DataCentre;
let one: SuiteMachine;
let two: SuiteMachine;
let three: SuiteMachine;

beforeAll(async () => {
  centre = await DataCentre.create();
  [one, two, three] = await Promise.all([centre.rent('one', 1), centre.rent('two', 2), centre.rent('three', 3)]);
});
afterAll(() => centre.destroy());

async function succeeds(words: string) {
  const { code, stdout, stderr } = await centre.swarmctl(words);
  expect({ code, stderr }, stdout).toEqual({ code: 0, stderr: '' });
  return stdout;
}

async function fails(words: string, expectedCode: number, message: RegExp) {
  const { code, stdout, stderr } = await centre.swarmctl(words);
  expect({ code, stderr }, stdout).toEqual({ code: expectedCode, stderr: expect.stringMatching(message) });
}

const isUntouched = async (machine: SuiteMachine) => (await machine.attempt('test -e /usr/lib/skep')).code !== 0;

const END_LOGINS = 'kill $(grep -l sshd-session /proc/*/comm | cut -d/ -f3) || true';

const block = (machine: SuiteMachine, match: string) =>
  machine.run(`nft 'add table inet wall; add chain inet wall in { type filter hook input priority -10; }
    add rule inet wall in iifname host0 ${match} drop'`);

describe('node add, from a laptop', () => {
  it('names a wrong host, a wrong user and a sudo password', async () => {
    await fails(`${ADD} admin@10.77.0.99`, 4, /^Cannot log in to admin@10\.77\.0\.99: .*No route to host/);
    await fails(`${ADD} root@10.77.0.1`, 4, /Permission denied/);
    await one.run(`sed -i 's/NOPASSWD: //' /etc/sudoers.d/admin`);
    await fails(`${ADD} admin@10.77.0.1`, 1, /^Cannot become root on admin@10\.77\.0\.1: sudo: .*\n.*NOPASSWD/);
    await one.run(`sed -i 's/) ALL/) NOPASSWD: ALL/' /etc/sudoers.d/admin`);
    expect(await isUntouched(one)).toBe(true);
    expect(await succeeds('context ls --quiet')).toBe('default\n');
  });

  it('names the wrong architecture', async () => {
    await one.run(`cd /usr/bin; mv dpkg dpkg.real; printf '#!/bin/sh\\necho arm64\\n' > dpkg; chmod +x dpkg`);
    await fails(`${ADD} admin@10.77.0.1`, 1, /is an arm64 machine, but \/mnt\/dist has \S+ for amd64/);
    await one.run('mv /usr/bin/dpkg.real /usr/bin/dpkg');
  });

  it('names the holder of the dpkg lock', async () => {
    await one.run(`echo 'DPkg::Pre-Invoke { "touch /run/held; sleep 600"; };' > /run/slow.conf
      systemd-run --unit holder apt-get -c /run/slow.conf install --yes conntrack`);
    await eventually(() => one.run('test -e /run/held; echo held'), { what: 'the lock', timeoutMs: 60_000 });
    await fails(`${ADD} --timeout 2s admin@10.77.0.1`, 1, /dpkg lock is held by apt-get \(process \d+\)/);
    await one.run('systemctl stop holder');
    expect(await isUntouched(one)).toBe(true);
  });

  it('finishes an installation whose connection is lost, and then creates an encrypted cluster', async () => {
    const adding = fails(`${ADD} admin@10.77.0.1`, 4, /connection to admin@10\.77\.0\.1 was lost/);
    await eventually(() => one.run('systemctl is-active skep-install'), { what: 'apt', timeoutMs: 120_000 });
    await one.run(`loginctl terminate-user admin || true; ${END_LOGINS}`);
    await adding;

    const creating = succeeds(`${ADD} admin@10.77.0.1`);
    await eventually(async () => expect(await succeeds('context ls --quiet')).toContain('skep'), {
      what: 'the claim of the context',
      timeoutMs: 120_000,
    });
    await fails(`${ADD} --new-cluster skep admin@10.77.0.2`, 1, /already exists, so no cluster was created/);
    expect(await creating).toMatch(/one is ready, as a manager at 10\.77\.0\.1/);
    expect(await succeeds('node ls')).toMatch(/one +Ready +Active +Leader/);
    expect(await succeeds('cluster inspect --format {{.encryption.enabled}}')).toBe('true\n');
    await one.run('sh /mnt/import-image.sh');
    await succeeds(`service create --quiet --no-resolve-image --name web --mode global -p 8080:80 ${IMAGE} 2>&1`);
  });

  it('serves --host ssh:// with sudo and without forwarding', async () => {
    expect(await succeeds('--host ssh://admin@10.77.0.1 exec web echo hello')).toBe('hello\n');
  });

  it('creates no second cluster while the first is out of reach', async () => {
    await one.run(`systemctl stop ssh; ${END_LOGINS}`);
    await fails(`${ADD} admin@10.77.0.2`, 4, /^Cannot reach a manager of context skep/m);
    await one.run('systemctl start ssh');
    await succeeds('context use default');
    await fails(`${ADD} admin@10.77.0.2`, 2, /--context \(skep\)/);
    await succeeds('context use skep');
    expect(await isUntouched(two)).toBe(true);
  });

  it("names a manager's closed port before it installs anything", async () => {
    await block(one, 'tcp dport 2377');
    await fails(`${ADD} admin@10.77.0.2`, 1, /cannot reach the manager at 10\.77\.0\.1:2377\. Open 2377\/tcp/);
    await one.run('nft delete table inet wall');
    expect(await isUntouched(two)).toBe(true);
  });

  it('names a closed UDP port, and gives the node no task until it is open', async () => {
    await block(one, 'udp dport 7790-7791');
    await fails(`${ADD} admin@10.77.0.2`, 1, /779[01]\/udp[^]*is paused/);
    expect(await succeeds('node ps two --quiet')).toBe('');
    await one.run('nft delete table inet wall');
    expect(await succeeds('node add admin@10.77.0.2')).toMatch(/two is ready, as a worker/);
    await eventually(async () => expect(await succeeds('service ls')).toMatch(/web +global +2\/2/), {
      what: 'a task on the new node',
      timeoutMs: 60_000,
    });
  });

  it('leaves a paused member paused, and refuses to change its role', async () => {
    await succeeds('node update --availability pause two');
    expect(await succeeds(`${ADD} admin@10.77.0.2`)).toMatch(/Its availability is pause/);
    await fails(`${ADD} --role manager admin@10.77.0.2`, 1, /already a worker.*node promote two/);
  });

  it('never resets a machine of another cluster', async () => {
    await succeeds(`${ADD} --new-cluster staging admin@10.77.0.3`);
    await fails(`--context skep ${ADD} admin@10.77.0.3`, 1, /belongs to another cluster/);
    expect(await succeeds('node ls')).toMatch(/three +Ready +Active +Leader/);
    await three.run('swarmctl leave --force');
    await succeeds('context use skep');
  });

  it('names the closed port of a new manager, and keeps it out of the quorum until it is open', async () => {
    await block(three, 'tcp dport 2377');
    await fails(`${ADD} --role manager admin@10.77.0.3`, 1, /10\.77\.0\.3:2377[^]*Open 2377\/tcp/);
    await succeeds('node update --label-add still=writable one');
    await three.run('nft delete table inet wall');
    expect(await succeeds(`${ADD} --role manager admin@10.77.0.3`)).toMatch(/three is ready, as a manager/);
    expect(await succeeds('node ls')).toMatch(/three +Ready +Active +Reachable/);
  });

  it("uses another of the context's machines when the first does not answer", async () => {
    await one.run(`systemctl stop ssh; ${END_LOGINS}`);
    expect((await centre.swarmctl('node ls')).stdout).toMatch(/\* +three/);
  });

  it('takes a removed machine out of the context', async () => {
    expect(await succeeds('context ls')).toContain('10.77.0.2');
    await succeeds('node rm --force two 2>&1');
    expect(await succeeds('context ls')).not.toContain('10.77.0.2');
  });
});
