import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PREVIOUS_RELEASE as OLD } from '@skep/testing/releases';
import type { SuiteMachine } from '../suite-machine.ts';
import { countLogins, DataCentre, IMAGE } from './data-centre.ts';

const UPGRADE = 'cluster upgrade --package /mnt/dist';
const CREATE = 'swarmctl service create --quiet --no-resolve-image';

let centre: DataCentre;
let servers: SuiteMachine[] = [];
let one: SuiteMachine;
let two: SuiteMachine;
let three: SuiteMachine;
let four: SuiteMachine;

const soon = <T>(what: string, attempt: () => Promise<T>) =>
  eventually(attempt, { what, timeoutMs: 240_000, intervalMs: 500 });

beforeAll(async () => {
  centre = await DataCentre.create();
  await centre.addPackageOf(OLD);
  servers = await Promise.all(['one', 'two', 'three'].map((name, index) => centre.rent(name, index + 1)));
  [one, two, three] = servers as [SuiteMachine, SuiteMachine, SuiteMachine];
  for (const server of servers)
    await server.run(
      `apt-get install --yes --no-install-recommends /mnt/${OLD.name}/*.deb haproxy; sh /mnt/import-image.sh`,
    );
  // Five machines share the processors, so a heartbeat can be later than the default allows.
  await one.run('swarmctl init --autolock; swarmctl cluster update --node-down-grace 20s');
  const token = await one.run('swarmctl join-token --quiet manager');
  for (const server of [two, three]) await server.run(`swarmctl join --token ${token} 10.77.0.1`);
  await one.run(`swarmctl proxy enable
    ${CREATE} --name web --replicas 3 -p 8080:80 --route web.test:80,tls=off ${IMAGE}
    ${CREATE} --name single -p 8081:80 ${IMAGE}
    ${CREATE} --name db --constraint node.hostname==two --mount source=rows,target=/data ${IMAGE}
    swarmctl exec db sh -c 'echo kept > /data/row'`);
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

const onAll = (script: string) => Promise.all(servers.map((server) => server.run(script)));
const containers = () => onAll('docker ps -q | sort | xargs -r docker inspect -f "{{.Id}} {{.State.StartedAt}}"');
const builds = () => onAll('dpkg-query --control-show skep md5sums | md5sum');
const boots = () => onAll('cat /proc/sys/kernel/random/boot_id');
const changed = (before: string[], after: string[]) =>
  servers.filter((_, index) => before[index] !== after[index]).map(({ name }) => name);

/** Starts a command on the laptop, and kills it when it has printed `text`. Returns what it printed. */
async function killedAt(words: string, text: string) {
  await centre.laptop.run(`: > /run/client.log; systemd-run --collect --unit client -E HOME=/root \\
    -E SKEP_BACKUP_PASSPHRASE=secret --working-directory /root sh -c 'exec swarmctl ${words} > /run/client.log 2>&1'`);
  await soon(text, async () => expect(await centre.laptop.run('cat /run/client.log')).toContain(text));
  return centre.laptop.run('systemctl kill --signal KILL client; cat /run/client.log');
}

/** Asks the nodes in turn for a route and two published ports, from the laptop. Returns the requests that failed. */
async function underRequests(entries: readonly SuiteMachine[], work: () => Promise<void>) {
  const urls = entries.flatMap(({ address }) => [80, 8080, 8081].map((port) => `http://${address}:${port}/`));
  const ask = `curl -s -m 5 -o /dev/null -H "Host: web.test" -w "%{http_code} $url $(date +%T)\\n" $url`;
  await centre.laptop.run(`echo 'while :; do for url in ${urls.join(' ')}; do ${ask}; sleep 0.03; done; done' > /run/ask
    systemd-run --collect --unit requests sh -c 'sh /run/ask > /run/requests'`);
  try {
    await work();
  } finally {
    await centre.laptop.run('systemctl stop requests');
  }
  const answers = (await centre.laptop.run('cat /run/requests')).split('\n');
  expect(answers.length).toBeGreaterThan(100);
  return answers.filter((line) => !line.startsWith('200 '));
}

describe(`a cluster of ${OLD.name} with autolock, from a laptop`, () => {
  it('gets a context, and plans without a change', async () => {
    const before = await builds();
    expect(await succeeds('node add admin@10.77.0.1')).toMatch(/one already manages cluster/);
    expect(await succeeds(`${UPGRADE} --plan`)).toMatch(
      /^1\. three \(manager, admin@10\.77\.0\.3\): upgrade from .*\n2\. two .*\n3\. one \(leader/,
    );
    expect(await builds()).toEqual(before);
  });

  it('is not upgraded through a wrong host, or with a manager down', async () => {
    const before = await builds();
    await succeeds('node update --label-add skep.ssh=admin@10.77.0.3 two');
    await fails(UPGRADE, 1, /^admin@10\.77\.0\.3 is not node two: it is three/);
    await succeeds('node update --label-rm skep.ssh two');
    await three.run('systemctl stop skep-manager');
    await fails(`${UPGRADE} --timeout 15s`, 3, /no machine was changed:\n +Manager three is not reachable/);
    // It comes back locked, as after an upgrade that was cut off.
    await three.run('systemctl start skep-manager');
    await soon('the lock', async () => expect(await three.run('swarmctl info')).toContain('locked'));
    expect(await builds()).toEqual(before);
  });

  it('is upgraded with no failed request and no restarted container, although the client dies halfway', async () => {
    const [buildsBefore, containersBefore] = await Promise.all([builds(), containers()]);
    const failed = await underRequests(servers, async () => {
      const first = await killedAt(UPGRADE, 'two: installing');
      expect(first).toMatch(/verified a backup[^]*three: installing[^]*three: unlocking[^]*three: healthy/);
      expect(await succeeds(UPGRADE)).toMatch(/one: healthy\nUpgraded [12] of 3 machines/);
    });
    expect(failed).toEqual([]);
    for (const server of servers) expect(await countLogins(server)).toMatchObject({ refused: 0 });
    expect(await containers()).toEqual(containersBefore);
    expect(changed(buildsBefore, await builds())).toEqual(['one', 'two', 'three']);
    expect(await succeeds('cluster inspect --format {{.featureLevel}}')).toBe(`${FEATURE_LEVEL_SUPPORTED}\n`);
    expect(await succeeds('cluster backup verify $(ls skep-*.backup | head -n 1)')).toMatch(/is valid[^]*3 service/);
  });

  it('is not upgraded twice, and not downgraded', async () => {
    expect(await succeeds(UPGRADE)).toMatch(/^No machine needed the upgrade/m);
    await fails(`cluster upgrade --package /mnt/${OLD.name}`, 1, /cannot be downgraded/);
  });

  it('continues after an installation that failed halfway', async () => {
    await centre.laptop.run(`cd /root; dpkg-deb --raw-extract /mnt/dist/*.deb next
      sed -i 's/^Version: .*/&+next/' next/DEBIAN/control
      sed -i '2i test ! -e /run/fail || exit 1' next/DEBIAN/postinst
      dpkg-deb -Zgzip -z1 --build next next.deb`);
    await onAll('touch /run/fail');
    await fails('cluster upgrade --package next.deb', 1, /^Cannot install packages on [^]*Not begun: \w+, \w+\./);
    await onAll('rm /run/fail');
    expect(await succeeds('cluster upgrade --package next.deb')).toMatch(/Upgraded 3 of 3 machines/);
    expect(await onAll('cat /var/cache/skep/install.log')).not.toContainEqual(
      expect.stringContaining('not responding'),
    );
  });

  it('takes another machine', async () => {
    four = await centre.rent('four', 4);
    await succeeds('node add --package /mnt/dist admin@10.77.0.4');
    servers.push(four);
    expect(await succeeds('node ls')).toMatch(/four +Ready +Active/);
  });

  it('waits for a job before a reboot, and refuses a second command meanwhile', async () => {
    const before = await boots();
    await four.run(`touch /run/reboot-required; sh /mnt/import-image.sh; docker run --detach --name own ${IMAGE}`);
    await one.run(`${CREATE} --detach --name dump --mode replicated-job --constraint node.hostname==four ${IMAGE}`);
    await soon('the job', async () =>
      expect(await succeeds('cluster reboot --if-required --plan')).toMatch(/Job dump runs here.*\n +Container own/),
    );
    const first = fails('cluster reboot --if-required --timeout 40s', 3, /Job dump runs there/);
    await soon('the lease', () =>
      onAll('test -s /run/skep-rolling && test -e /proc/$(cut -d" " -f2 /run/skep-rolling)'),
    );
    await fails('cluster reboot --timeout 2s', 1, /^Another upgrade or reboot is running/);
    await first;
    expect(await boots()).toEqual(before);
    await one.run('swarmctl service rm dump');
    await four.run('rm /run/reboot-required');
  });

  it('reboots the machines that need it, with no failed request to a service of one replica', async () => {
    const host = (await succeeds('service ps single --filter desired-state=running --format {{.Node}}')).trim();
    const due = servers.filter(({ name }) => name === host || name === 'two');
    for (const server of due) await server.run('touch /run/reboot-required');
    await soon('the report', async () => expect(await succeeds('status')).toMatch(/cluster reboot --if-required/));
    expect(await succeeds('cluster reboot --if-required --plan')).toMatch(/two .*\n +db will be down: .*"rows"/);
    const before = await boots();
    const failed = await underRequests(
      servers.filter((server) => !due.includes(server)),
      async () => void (await succeeds('cluster reboot --if-required')),
    );
    expect(failed).toEqual([]);
    expect(changed(before, await boots())).toEqual(due.map(({ name }) => name));
    expect(await succeeds('exec db cat /data/row')).toBe('kept\n');
    expect(await succeeds('cluster reboot --if-required')).toMatch(/^No machine needed a reboot/m);
  });

  it('stops rebooting at a machine that does not recover, and then continues with the rest', async () => {
    const before = await boots();
    await four.run('systemctl disable skep-worker');
    await fails('cluster reboot --timeout 90s', 3, /Node four is [^]*stopped at four\. Not begun: /);
    const halfway = await boots();
    expect(changed(before, halfway)).toEqual(['four']);

    await four.run('systemctl enable --now skep-worker');
    expect(await succeeds('cluster reboot')).toMatch(/Already rebooted: four\.[^]*Rebooted 3 of 4 machines/);
    expect(changed(halfway, await boots())).toEqual(['one', 'two', 'three']);
    expect(await succeeds('status')).toMatch(/^No problems[^]*3 of 3 reachable/);
    expect(await succeeds('exec db cat /data/row')).toBe('kept\n');
    expect(await succeeds('cluster reboot --plan')).toMatch(/^4\. /m);
  });
});
