// What a user sees of layer transfers. image-transfer.spec.ts has the pairs of engines, and the failures.
import { mkdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { chosenEngine, type LabHost, mustRunCommand, releasedProgram, runCommand } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clusterForFile, containerOf } from '../cluster-fixture.ts';
import { build, importBase, MB } from '../layered-images.ts';

// Each test builds on the images of the one before.
describe('an application that is built on a laptop', () => {
  const fixture = clusterForFile('it-copies', { managers: 1, workers: 3, spareWorkers: 1 });
  const laptop = (): LabHost => fixture.cluster.spareWorkers[0].host;
  const swarmctl = (line: string) => fixture.cluster.swarmctl(line.split(' '));
  let base = '';

  /** As with an engine in a virtual machine, swarmctl sees neither its files nor its processes. */
  async function push(line: string, from = base) {
    const name = await build(laptop(), from, line);
    const { DockerRootDir } = await laptop().engine.json('GET', '/info');
    const hidden = ['unshare', '--mount', '--pid', '--fork', '--mount-proc', 'sh', '-c'];
    const script = `mount -t tmpfs none ${DockerRootDir} && exec "$0" image push ${name}`;
    const env = {
      DOCKER_HOST: `unix://${laptop().dockerSocket}`,
      SKEP_HOST: `unix://${fixture.cluster.node('m1').socketPath}`,
    };
    const result = await runCommand([...hidden, script, releasedProgram('swarmctl')], { env, timeoutMs: 120_000 });
    expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(`^Pushed ${name} to node w\\d.\n$`) });
    return { name, stderr: result.stderr };
  }

  async function linesOfTasks() {
    const read = async (task) =>
      (await (await fixture.workerOf(task)).host.engine.exec(containerOf(task), ['/busybox', 'cat', '/line'])).output;
    return Promise.all((await fixture.running('app', 3)).map(read));
  }

  /** What the workers have received from the network. */
  async function receivedBytes() {
    let sum = 0;
    for (const { host } of fixture.cluster.workers) {
      const [link] = JSON.parse((await host.exec(['ip', '-j', '-s', 'link', 'show', 'eth0'])).stdout);
      sum += link.stats64.rx.bytes;
    }
    return sum;
  }

  it('reaches every node, and shows each transfer', async () => {
    base = await importBase(laptop());
    const { name, stderr } = await push('first');
    expect(stderr).toMatch(/^node w\d: copying image \S+: 0 B of about \d\.?\d? MiB\n/);
    expect(stderr).toMatch(/: copied \d\.?\d? MiB of image \S+\n/);
    const flags = '--mode global --stop-grace-period 0s --update-monitor 1s';
    const created = await swarmctl(`service create --name app ${flags} ${name} /busybox sleep 1000`);
    expect(await linesOfTasks()).toEqual(['first', 'first', 'first']);
    expect((created.stdout + created.stderr).match(/node w\d: copied \d\.?\d? MiB of image/g)).toHaveLength(2);
  });

  it('ships a changed line as a changed line, and leaves nothing on the laptop', async () => {
    // As a push that was killed leaves it.
    const left = { Image: base, Cmd: ['/none'], Labels: { 'skep.image-push': `${hostname()}:4000000` } };
    if (chosenEngine() !== 'containerd') await laptop().engine.json('POST', '/containers/create', left);
    const [before, since] = [await receivedBytes(), Date.now() / 1000];
    const { name, stderr } = await push('second');
    const updated = await swarmctl(`service update --update-order start-first --image ${name} app`);
    expect(await linesOfTasks()).toEqual(['second', 'second', 'second']);
    expect((await receivedBytes()) - before).toBeLessThan(MB / 2);
    const copied = /node w\d: copied [\d.]+ (Ki)?B of image \S+, \d\.?\d? MiB were there already/g;
    expect([stderr.match(copied)?.length, (updated.stdout + updated.stderr).match(copied)?.length]).toEqual([1, 2]);

    const events = await laptop().engine.request('GET', `/events?since=${since}&until=${Date.now() / 1000}`);
    expect(events.body).toContain('"Action":"tag"');
    expect(events.body).not.toMatch(/"Action":"(save|start)"/);
    expect(await laptop().engine.list()).toEqual([]);
    expect(readFileSync('/proc/mounts', 'utf8')).not.toContain('.skep-store');
  });

  it('copies whole images to nodes whose state directory has no room for the layers', async () => {
    for (const { stateDirectory } of fixture.cluster.workers) {
      const directory = `${stateDirectory}/worker/layers`;
      mkdirSync(directory, { recursive: true });
      await mustRunCommand(['mount', '-t', 'tmpfs', '-o', `size=${MB}`, 'small', directory]);
      onTestFinished(async () => void (await mustRunCommand(['umount', directory])));
    }
    const { name, stderr } = await push('third', await importBase(laptop()));
    expect(stderr).toContain(`Sending all of ${name}: the disk of`);
    expect(await swarmctl(`service update --image ${name} app`)).toMatchObject({ code: 0 });
    expect(await linesOfTasks()).toEqual(['third', 'third', 'third']);
  });
});
