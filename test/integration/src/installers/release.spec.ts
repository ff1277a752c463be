import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  buildTestImage,
  ensureDebianPackages,
  DATA_PLANE_PACKAGES,
  mustRunCommand,
  nodeBinary,
  runCommand,
  type WebAnswer,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MACHINE_PACKAGES, runOnBootedMachine } from './booted-machine.ts';
import { copyDeb } from '../packages.ts';

const deploy = fileURLToPath(new URL('../../../../deploy', import.meta.url));

let directory = '';
let release = '';

beforeAll(async () => {
  await ensureDebianPackages([...DATA_PLANE_PACKAGES, ...MACHINE_PACKAGES, 'curl', 'haproxy', 'shellcheck']);
  // Not in /tmp: a machine that boots gets an empty one.
  directory = mkdtempSync('/var/tmp/skep-release-');
  for (const name of ['install.sh', 'needrestart.conf', 'start-units.sh', 'stop-proxy.sh', 'systemd']) {
    cpSync(`${deploy}/${name}`, `${directory}/${name}`, { recursive: true });
  }
  release = `${directory}/dist/release`;
  mkdirSync(`${directory}/dist`);
  await mustRunCommand([`${deploy}/build-release.sh`, release], { timeoutMs: 60_000 });
  await copyDeb(directory);
}, 600_000);

afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe('the scripts', () => {
  it.each([
    'build-release.sh',
    'install.sh',
    'start-units.sh',
    'stop-proxy.sh',
    'images/worker-entrypoint.sh',
    'debian/preinst',
    'debian/postinst',
    'debian/prerm',
    'debian/postrm',
  ])('%s pleases shellcheck', async (script) => {
    expect(await runCommand(['shellcheck', `${deploy}/${script}`])).toMatchObject({ code: 0, stdout: '' });
  });

  it('install below another root, again over what is there, and take all away but state and settings', async () => {
    const root = `${directory}/root`;
    const install = (...args: readonly string[]): Promise<string> =>
      mustRunCommand([`${deploy}/install.sh`, '--root', root, ...args]);
    const files = async (): Promise<string[]> =>
      (await mustRunCommand(['find', root, '-not', '-type', 'd', '-printf', '%P\n'])).trim().split('\n').sort();
    await install(release);
    const once = await files();
    expect(once).toContain('usr/lib/systemd/system/skep-manager.service');
    await install(release);
    expect(await files()).toEqual(once);
    expect(await mustRunCommand([`${root}/usr/bin/swarmctl`, 'version'])).toMatch(/^Client: +\d+\.\d+\.\d+\n/);
    writeFileSync(`${root}/etc/skep/manager.env`, 'SKEP_LOG_LEVEL=debug\n');
    await install('--uninstall');
    expect(await files()).toEqual(['etc/skep/manager.env']);
  });

  it('refuse what is no release', async () => {
    const result = await runCommand([`${deploy}/install.sh`, '--root', `${directory}/nowhere`, directory]);
    expect(result).toMatchObject({ code: 1, stdout: '' });
    expect(result.stderr).toContain('bin/skep-manager is missing');
  });
});

describe('a machine under systemd', () => {
  let said: ReadonlyMap<string, string> = new Map();

  beforeAll(async () => {
    const image = await buildTestImage();
    writeFileSync(`${directory}/image.tar`, image.archive);
    const changes = image.changes.map((change) => `-c '${change}'`).join(' ');
    said = await runOnBootedMachine(
      `${directory}/machine`,
      `
      section install
      ${directory}/install.sh
      section verify
      systemd-analyze verify --man=no skep-manager.service skep-worker.service
      section engine
      systemctl start docker && docker import ${changes} ${directory}/image.tar ${image.reference}
      section start
      systemctl start skep-manager skep-worker
      wait_for test -S /run/skep/manager.sock -a -S /run/skep/worker.sock
      systemctl is-active skep-manager skep-worker
      section init
      swarmctl init --advertise-addr 10.77.0.1
      section service
      printf hunter2 | swarmctl secret create pass > /dev/null
      swarmctl service create --quiet --no-resolve-image --name web --replicas 2 -p 8080:80 \\
        --secret source=pass,uid=7,mode=0400 ${image.reference} 2>&1 | tail -1
      swarmctl service ls
      section secret
      docker exec "$(docker ps -q | head -1)" sh -c 'cat /run/secrets/pass; stat -c " %a %u" /run/secrets/pass'
      grep -c skep-secrets /proc/mounts
      section published
      wget -q -O - --timeout 5 http://10.77.0.1:8080/
      section virtual
      docker exec "$(docker ps -q | head -1)" get-many http://web/ 4
      section routed
      swarmctl proxy enable --access-log > /dev/null
      swarmctl service update --quiet --route-add host=web.test,tls=internal web > /dev/null 2>&1
      routed() { curl --silent --fail --insecure --max-time 5 --resolve web.test:443:10.77.0.1 https://web.test/; }
      wait_for routed
      routed
      section proxy-rights
      haproxy=$(cat /run/skep/worker-proxy/haproxy.pid)
      grep -h '^CapPrm:' "/proc/$haproxy/status" "/proc/$(pgrep -n -P "$haproxy")/status"
      section access-log
      wait_for grep ' 200 ' /var/log/skep/access.log
      tail -n 1 /var/log/skep/access.log
      section manager-rights
      grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' "/proc/$(systemctl show -p MainPID --value skep-manager)/status"
      section worker-rights
      grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' "/proc/$(systemctl show -p MainPID --value skep-worker)/status"
      section killed
      cursor=$(journalctl --no-pager --lines 1 --show-cursor | sed -n 's/^-- cursor: //p')
      systemctl kill --signal=KILL skep-manager
      wait_for sh -c 'systemctl show -p NRestarts --value skep-manager | grep -q 1 && swarmctl node ls'
      swarmctl node ls
      # A worker announces its stop in its session, so wait until it has opened a new one.
      wait_for sh -c "journalctl --no-pager -u skep-worker --after-cursor '$cursor' | grep -q session-opened"
      section before
      docker ps -q
      section restarted
      adopted() {
        journalctl --no-pager "_PID=$(systemctl show -p MainPID --value skep-worker)" | grep -q proxy.reloaded
      }
      systemctl restart skep-worker && wait_for adopted && docker ps -q
      section stopped
      systemctl stop skep-worker && docker ps -q
      section routed-without-worker
      routed
      section results
      systemctl stop skep-manager
      systemctl show -p Result skep-manager skep-worker
      systemctl show -p ExecMainStatus skep-manager skep-worker
      section log
      journalctl --no-pager -u skep-manager -u skep-worker
      section left
      systemctl start skep-manager skep-worker
      wait_for swarmctl node ls
      wait_for adopted
      [ "$(cat /run/skep/worker-proxy/haproxy.pid)" = "$haproxy" ] && routed > /dev/null && echo same proxy
      swarmctl leave 2>&1
      swarmctl leave --force
      wait_for test ! -e "/proc/$haproxy" -a ! -e /var/lib/skep/worker/proxy && echo no proxy
      docker ps --all --quiet
      docker network ls --format '{{.Name}}' | sort
      section joined-another
      systemctl disable --now skep-manager 2> /dev/null
      /usr/lib/skep/bin/skep-manager --state-dir /var/lib/boss --socket /run/boss.sock --hostname boss \\
        --metrics-address 127.0.0.1:9399 > /boss.log 2>&1 &
      wait_for test -S /run/boss.sock
      boss() { swarmctl --host unix:///run/boss.sock "$@"; }
      boss init --listen-addr 10.77.0.1:3377 --advertise-addr 10.77.0.1 > /dev/null
      swarmctl join --token "$(boss join-token worker --quiet)" --advertise-addr 10.77.0.1 10.77.0.1:3377
      section promoted
      node=$(sed -n 's/.*"nodeId": "\\(.*\\)".*/\\1/p' /var/lib/skep/node.json)
      boss node promote "$node" > /dev/null
      wait_for sh -c 'swarmctl node ls | grep -c -e Leader -e Reachable | grep -q 2'
      swarmctl node ls
      systemctl is-active skep-manager
      systemctl is-enabled skep-manager
      section demoted
      boss node demote "$node" > /dev/null || boss node demote "$node"
      wait_for test ! -e /var/lib/skep/raft/member.json
      systemctl is-active skep-manager
      systemctl is-enabled skep-manager
      ls -A /var/lib/skep/raft
      section second-log
      journalctl --no-pager -u skep-manager -u skep-worker | tail -n 40
      section uninstall
      boss proxy enable > /dev/null
      wait_for curl --silent http://10.77.0.1/ && haproxy=$(cat /run/skep/worker-proxy/haproxy.pid) && echo proxy runs
      ${directory}/install.sh --uninstall
      wait_for test ! -e "/proc/$haproxy" && echo proxy stopped
      systemctl cat skep-manager
      test -s /var/lib/skep/node.json && echo state stays
      section reinstalled
      ${directory}/install.sh --start > /dev/null
      systemctl is-enabled skep-worker skep-manager
      swarmctl --host unix:///run/skep/worker.sock version | grep -o '(worker'
      section packaged
      boss service create --quiet --no-resolve-image --update-monitor 1s --name kept ${image.reference} > /dev/null
      containers=$(docker ps -q)
      worker=$(systemctl show -p MainPID --value skep-worker)
      touch /usr/lib/skep/programs/worker-stale.js
      rm -f /usr/sbin/policy-rc.d
      apt-get install --yes --no-install-recommends ${directory}/skep_*.deb > /apt.log 2>&1 || cat /apt.log
      [ "$(systemctl show -p MainPID --value skep-worker)" != "$worker" ] && echo restarted
      systemctl is-active skep-worker skep-manager
      [ -n "$containers" ] && [ "$(docker ps -q)" = "$containers" ] && echo same containers
      find /usr/lib/skep -name '*stale*'
      section script-over-package
      ${directory}/install.sh
      docker ps -q | xargs -r docker rm -f > /dev/null`,
    );
  }, 360_000);

  /** What a section printed, with the rest at hand when it is not what a test wants. */
  const section = (name: string): string => said.get(name) ?? `no "${name}" in ${JSON.stringify([...said])}`;

  it('finds nothing wrong with the units', () => expect(section('verify')).toBe(''));

  it('starts both programs', () => expect(section('start')).toBe('active\nactive'));

  it('becomes a cluster of one node', () => {
    expect(section('init')).toContain('is now the first manager of a new cluster');
    expect(section('init')).toContain('The worker process on this node has also joined');
  });

  it('runs a service, and leads to it from outside and from inside', () => {
    expect(section('service')).toMatch(/web +replicated +2\/2/);
    expect((JSON.parse(section('published')) as WebAnswer).version).toBe('1');
    const answers = section('virtual').split('\n');
    expect(answers.map((answer) => (JSON.parse(answer) as WebAnswer).version)).toEqual(['1', '1', '1', '1']);
  });

  it("brings secrets into containers by the machine's own /run", () => {
    expect(section('secret')).toBe('hunter2 400 7\n0');
  });

  it('gives the programs no rights but those they need', () => {
    const rights = (name: string): Record<string, string> =>
      Object.fromEntries(
        section(name)
          .split('\n')
          .map((line) => line.split(/:\s+/) as [string, string]),
      );
    const none = '0000000000000000';
    expect(rights('manager-rights')).toEqual({ CapEff: none, CapBnd: none, NoNewPrivs: '1', Seccomp: '2' });
    // CHOWN 0, DAC_READ_SEARCH 2, KILL 5, NET_BIND_SERVICE 10, NET_ADMIN 12, NET_RAW 13, SYS_PTRACE 19, SYS_ADMIN 21.
    // For HAProxy: SETGID 6, SETUID 7, SETPCAP 8, SYS_CHROOT 18. For project files: FOWNER 3.
    const worker = [0n, 2n, 5n, 10n, 12n, 13n, 19n, 21n, 6n, 7n, 8n, 18n, 3n]
      .reduce((mask, bit) => mask | (1n << bit), 0n)
      .toString(16)
      .padStart(16, '0');
    expect(rights('worker-rights')).toEqual({ CapEff: worker, CapBnd: worker, NoNewPrivs: '1', Seccomp: '2' });
  });

  it('serves a route from a confined HAProxy, also while the worker is stopped', () => {
    for (const name of ['routed', 'routed-without-worker'])
      expect(section(name), section('log')).toContain('"version"');
    expect(section('proxy-rights')).toBe('CapPrm:\t00000000000404e0\nCapPrm:\t0000000000000000');
    expect(section('access-log')).toMatch(/^10\.77\.0\.1 .* web\.test https .* 200 /);
  });

  it('starts a manager again that was killed, with its cluster', () => expect(section('killed')).toContain('Leader'));

  it('keeps containers running while the worker restarts and stops', () => {
    expect(section('before').split('\n')).toHaveLength(2);
    expect(section('restarted')).toBe(section('before'));
    expect(section('stopped')).toBe(section('before'));
    expect(section('log')).toContain('stop-announced');
  });

  it('ends both in order', () => {
    expect(section('results').split('\n').filter(Boolean), section('log')).toEqual([
      'Result=success',
      'Result=success',
      'ExecMainStatus=0',
      'ExecMainStatus=0',
    ]);
    expect(section('log')).not.toContain('"level":"error"');
  });

  it('leaves its cluster by force alone, being its only manager, with all that was made for it', () => {
    expect(section('left').split('\n')).toEqual([
      'same proxy',
      expect.stringContaining('it is the only manager'),
      expect.stringMatching(/Node \w+ left the cluster\./),
      expect.stringContaining('swarmctl node rm --force'),
      'no proxy',
      'bridge',
      'host',
      'none',
    ]);
  });

  it('joins another one, and starts and stops its manager as its role there changes', () => {
    expect(section('joined-another')).toContain('This node joined the cluster as a worker');
    expect(section('promoted'), section('second-log')).toMatch(
      /(Leader|Reachable)[^]*(Leader|Reachable)[^]*\nactive\nenabled$/,
    );
    expect(section('demoted'), section('second-log')).toBe('inactive\ndisabled');
  });

  it('forgets the programs and keeps the state when they are uninstalled', () => {
    expect(section('uninstall')).toContain('No files found for skep-manager.service');
    expect(section('uninstall')).toContain('state stays');
    expect(section('uninstall')).toMatch(/proxy runs[^]*proxy stopped/);
  });

  it('starts the worker when it is installed with --start', () => {
    expect(section('reinstalled')).toBe('enabled\ndisabled\n(worker');
  });

  it('upgrades to the .deb, which restarts what was running and keeps the containers', () => {
    expect(section('packaged')).toBe('restarted\nactive\ninactive\nsame containers');
  });

  it('refuses to overwrite the .deb with the script', () => {
    expect(section('script-over-package')).toContain('Use apt to upgrade or remove it');
  });
});

it('the release runs on the Node.js that the project pins', async () => {
  expect(await mustRunCommand([`${release}/bin/node`, '--version'])).toBe(
    await mustRunCommand([nodeBinary(), '--version']),
  );
});
