import { runCommand } from '@skep/testing';
import { expect, it } from 'vitest';
import { CHECKOUT } from '../packages.ts';

/** Runs Node.js on the project's source, with mounts of its own that `prepare` changes first. */
function onMachineWith(prepare, ...args) {
  const node = [process.execPath, '--conditions=@skep/source', ...args];
  const argv = ['unshare', '--mount', 'sh', '-ec', `${prepare}; exec "$@"`, 'sh', ...node];
  return runCommand(argv, { cwd: CHECKOUT, timeoutMs: 380_000 });
}

it("runs the demo on real containers, without using the machine's own containerd", async () => {
  // An engine that took this socket for its containerd would not start.
  const decoy = 'mkdir -p /run/containerd; mount -t tmpfs none /run/containerd; touch /run/containerd/containerd.sock';
  const { code, stdout, stderr } = await onMachineWith(decoy, 'tools/demo/src/main.ts', '--no-build');
  expect([code, stderr]).toEqual([0, '']);
  expect(stdout).toMatch(/\$ docker exec[^]*https:\/\/web.test\/\n\{"hostname"[^]*The cluster was removed.\n$/);
  expect(stdout).toMatch(/\ndestroyed\n\$ swarmctl stack rollback --with-data.*\n\$ swarmctl exec .*\nBuy milk\n/);
  expect(stdout).not.toContain('simulated');
});

it.each([
  ['may not create namespaces', 'set -- setpriv --bounding-set=-sys_admin --inh-caps=-all "$@"', /need namespaces/],
  ['has an engine that cannot start containers', 'mount --bind /bin/false "$(command -v runc)"', /runc|OCI/],
])('says why there is no lab where root %s', async (_what, prepare, reason) => {
  const probe = 'console.log(await (await import("@skep/testing")).probeMachine())';
  expect((await onMachineWith(prepare, '--eval', probe)).stdout).toMatch(reason);
});
