import { fileURLToPath } from 'node:url';
import { condaForgeProgram, Lab } from '@skep/testing';

const RUN_TIMEOUT_MS = 15 * 60_000;

/** Skep's proxy beside Traefik and Caddy, one after the other on a host of their own. */
export async function benchIngress(): Promise<void> {
  const traefik = await condaForgeProgram('traefik', 'traefik');
  const caddy = await condaForgeProgram('caddy', 'caddy', { ignoresPath: true });
  if (traefik === undefined || caddy === undefined) return;
  const lab = await Lab.create({ name: 'bench-ingress', hosts: [{ name: 'n1' }] });
  try {
    const host = lab.host('n1');
    const script = fileURLToPath(new URL('./ingress-run.ts', import.meta.url));
    const argv = [process.execPath, script, host.directory, traefik, caddy];
    const { code, stdout, stderr } = await host.exec(argv, { timeoutMs: RUN_TIMEOUT_MS });
    process.stdout.write(stdout);
    if (code !== 0) throw new Error(`The ingress benchmark failed: ${stderr}`);
  } finally {
    await lab.destroy();
  }
}
