import { mustRunCommand, runCommand } from './command.ts';
import { ensureDebianPackages } from './debian-packages.ts';
import { useEngine } from './engine-choice.ts';
import { Lab } from './lab.ts';
import { LabError } from './lab-error.ts';
import { LAB_PACKAGES } from './lab-requirements.ts';
import { buildTestImage } from './test-image.ts';

/** After a plain "su", root's PATH lacks these. */
const ADMIN_DIRECTORIES = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/**
 * Decides whether real clusters can run on this machine: it needs root, network namespaces, and an engine that starts
 * a container. Returns why they cannot, or undefined. Missing `packages` are installed if namespaces work.
 */
export async function probeMachine(packages: readonly string[] = LAB_PACKAGES): Promise<string | undefined> {
  if (process.platform !== 'linux') return `Real clusters need Linux, and this is ${process.platform}.`;
  if (process.getuid?.() !== 0) return 'Real clusters need root to create network namespaces.';
  process.env['PATH'] = [...new Set([...(process.env['PATH']?.split(':') ?? []), ...ADMIN_DIRECTORIES])].join(':');
  try {
    const { code, stderr } = await runCommand(['unshare', '--net', '--mount', 'true']);
    if (code !== 0) return `Real clusters need namespaces, which are not allowed here (${stderr.trim()}).`;
    await ensureDebianPackages(packages);
    await useEngine();
    await startOneContainer();
    return undefined;
  } catch (error) {
    if (!(error instanceof Error) || (error instanceof LabError && error.code === 'bad-request')) throw error;
    // The lines between these two are the log of a program, which ends with its reason.
    const [first, ...log] = error.message.trim().split('\n');
    return [first, ...log.slice(-1)].join(' ').replace(/\.?$/, '.');
  }
}

async function startOneContainer(): Promise<void> {
  const image = await buildTestImage();
  const name = `probe-${process.pid}`;
  const lab = await Lab.create({ name, hosts: [{ name: 'probe', engine: true }], images: [image] });
  try {
    const { engine, enterCommand } = lab.host('probe');
    await engine.run({ image: image.reference });
    // An engine works without these, but a worker does not.
    await mustRunCommand([...enterCommand, 'nft', 'add table inet probe']);
    await mustRunCommand([...enterCommand, ...'ip link add probe type vxlan id 1 dstport 4789'.split(' ')]);
  } finally {
    await lab.destroy();
  }
}
