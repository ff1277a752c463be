import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { ensureDebianPackages, DATA_PLANE_PACKAGES } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { MACHINE_PACKAGES } from './booted-machine.ts';
import { installFromGit, NPM_INSTALL, userShell } from '../package-builds.ts';
import { builtPackages, VERSION } from '../packages.ts';

const QEMU_PACKAGES = ['qemu-user', 'libc6-arm64-cross', 'libstdc++6-arm64-cross'];

let directory = '';
let dist = '';
let scripts = 0;

beforeAll(async () => {
  await ensureDebianPackages([...DATA_PLANE_PACKAGES, ...MACHINE_PACKAGES, ...QEMU_PACKAGES, 'git']);
  directory = mkdtempSync('/var/tmp/skep-packages-');
  dist = await builtPackages();
}, 900_000);

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Runs a script as in a user's shell, by default in a new folder. */
function shell(script: string, { cwd = `${directory}/${(scripts += 1)}`, prefix = [] as string[] } = {}) {
  return userShell(script, cwd, prefix);
}

/** The script has a network, a /run and processes of its own, which all end with it. */
const ISOLATED = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

/**
 * Makes a one-node cluster with the commands swarmctl, skep-manager and skep-worker that `setup` provides. The node has
 * no engine, which "init" must point out. `then` runs afterwards, with the manager's process ID in $manager.
 */
async function expectWorkingPrograms(setup: string, cwd: string, then = '') {
  const output = await shell(
    `${setup}
    ip link set lo up
    mount -t tmpfs run /run
    until_true() { n=0; until "$@"; do n=$((n + 1)); [ $n -lt 1200 ]; sleep 0.1; done; }
    skep-manager --state-dir "$PWD/state" > manager.log & manager=$!
    skep-worker --state-dir "$PWD/state" > worker.log &
    until_true test -S /run/skep/manager.sock -a -S /run/skep/worker.sock
    swarmctl init --advertise-addr 127.0.0.1 2>&1
    swarmctl node ls
    swarmctl version
    swarmctl no-such-command 2> /dev/null || echo "usage error: $?"
    ${then}`,
    { cwd, prefix: ISOLATED },
  );
  expect(output).toContain('The worker process on this node has also joined');
  expect(output).toContain('its Docker Engine is unusable');
  expect(output).toContain('Leader');
  expect(output).toMatch(new RegExp(`Client: +${VERSION}\nManager: +${VERSION} `));
  expect(output).toContain('usage error: 2');
  return output;
}

it('lists every package in SHA256SUMS', async () => {
  const names = ['amd64', 'arm64'].flatMap((cpu) => [
    `skep_${VERSION}_${cpu}.deb`,
    `skep-${VERSION}-linux-${cpu}.tar.gz`,
  ]);
  names.push(`skep-${VERSION}.tgz`);
  expect(readdirSync(dist).sort()).toEqual([...names, 'SHA256SUMS'].sort());
  expect(await shell('sha256sum --check SHA256SUMS', { cwd: dist })).toBe(
    names.map((name) => `${name}: OK\n`).join(''),
  );
});

describe('the .deb', () => {
  it('installs and purges in a chroot of this system, where no systemd is running', async () => {
    const output = await shell(
      `mount -t tmpfs memory .; cd "$PWD"; mkdir upper work root
      mount -t overlay root -o lowerdir=/,upperdir=upper,workdir=work root
      mount -t proc proc root/proc; mount --rbind /dev root/dev
      cp ${dist}/skep_*_amd64.deb root/skep.deb
      chroot root sh -ec '
        apt-get install --yes --no-install-recommends /skep.deb > /dev/null
        dpkg --verify skep
        systemctl is-enabled skep-worker skep-manager || true
        swarmctl --version
        apt-get purge --yes skep > /dev/null
        find /etc/skep /etc/systemd /usr/lib/skep /usr/bin -name "*skep*" 2> /dev/null || true'`,
      { prefix: ISOLATED },
    );
    expect(output).toBe(`enabled\ndisabled\n${VERSION}\n`);
  });

  it('for arm64 runs under qemu-user', async () => {
    const cwd = `${directory}/arm64`;
    // The start scripts run bin/node, so the emulator takes its place.
    const setup = `dpkg-deb --extract ${dist}/skep_*_arm64.deb .
      mv usr/lib/skep/bin/node node
      printf '#!/bin/sh\\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu %s/node "$@"\\n' "$PWD" > usr/lib/skep/bin/node
      chmod +x usr/lib/skep/bin/node
      PATH=$PWD/usr/bin:$PATH`;
    const output = await expectWorkingPrograms(setup, cwd, 'usr/lib/skep/bin/node -p "process.arch + process.version"');
    expect(output).toContain(`arm64${process.version}\n`);
  });
});

describe('the tarball', () => {
  it('installs with its own script', async () => {
    const setup = `tar -xzf ${dist}/skep-*-linux-amd64.tar.gz; skep-*/install.sh --root root; rm -r skep-*
      test -f root/usr/lib/systemd/system/skep-worker.service
      PATH=$PWD/root/usr/bin:$PATH`;
    await expectWorkingPrograms(setup, `${directory}/tarball`);
  });

  it('for arm64 has the Node.js for arm64', async () => {
    const node = 'qemu-aarch64 -L /usr/aarch64-linux-gnu skep-*/release/bin/node';
    expect(await shell(`tar -xzf ${dist}/skep-*-linux-arm64.tar.gz; ${node} -p process.arch`)).toBe('arm64\n');
  });
});

describe("npm, on this machine's own Node.js,", () => {
  it('installs the package globally, and signals reach its daemons', async () => {
    const cwd = `${directory}/npm-global`;
    await shell(`${NPM_INSTALL} --global --prefix "$PWD" ${dist}/skep-${VERSION}.tgz`, { cwd });
    const signals = `kill $manager; wait $manager; echo "stopped: $?"
      skep-manager --state-dir "$PWD/state" > manager.log & manager=$!
      until_true grep -q local-api-listening manager.log
      kill -KILL $manager
      until_true sh -c '! swarmctl node ls > /dev/null 2>&1 && ! ss -Hltn sport = 9323 | grep -q .'; echo killed`;
    expect(await expectWorkingPrograms('PATH=$PWD/bin:$PATH', cwd, signals)).toContain('stopped: 0\nkilled\n');
  });

  it('installs the package into a project', async () => {
    const cwd = `${directory}/npm-project`;
    await shell(`echo '{}' > package.json; ${NPM_INSTALL} ${dist}/skep-${VERSION}.tgz`, { cwd });
    // Without node_modules/.bin on the PATH, where npm links the Node.js that it installed.
    const setup = `mkdir -p bin; ln -sf "$PWD"/node_modules/.bin/swarmctl "$PWD"/node_modules/.bin/skep-* bin
      PATH=$PWD/bin:$PATH`;
    await expectWorkingPrograms(setup, cwd);
  });

  // This builds Skep once more. A global installation takes every step of the "prepare" script, so it stands for both.
  it('installs globally from a Git repository', async () => {
    await expectWorkingPrograms('PATH=$PWD/bin:$PATH', await installFromGit(inject('runDirectory')));
  }, 1_200_000);
});
