import { buildTestImage, chosenEngine, type EngineClient, Lab } from '@skep/testing';
import { median } from './latency.ts';
import { waitForQuiet } from './quiet.ts';

const ROUNDS = 9;
const QUIET_WAIT_MS = 5_000;

/** The engine's networks of a container. Without any, the engine does not set up its network namespace at all. */
const VARIANTS: Readonly<Record<string, readonly string[]>> = {
  'default bridge (docker run)': ['bridge'],
  'networking disabled': [],
  'one network': ['gateway'],
  'two networks (a task)': ['gateway', 'overlay'],
};

/** What each network attachment costs the engine when it creates and starts one container. */
export async function benchAttachments(): Promise<void> {
  console.log(`\nAttachments: creating and starting one container on the ${chosenEngine()} engine, median of rounds`);
  const image = await buildTestImage();
  const lab = await Lab.create({ name: 'bench-attachments', hosts: [{ name: 'h1', engine: {} }], images: [image] });
  try {
    const { engine } = lab.host('h1');
    await engine.json('POST', '/networks/create', { Name: 'gateway' });
    await engine.json('POST', '/networks/create', { Name: 'overlay', Internal: true });
    const variants = Object.entries(VARIANTS).map(([name, networks]) => ({ name, networks, timesMs: [] as number[] }));
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const { networks, timesMs } of variants) timesMs.push(await timeRun(engine, image.reference, networks));
    }
    const bareMs = median(variants[0]?.timesMs ?? []);
    for (const { name, timesMs } of variants) {
      const tookMs = median(timesMs);
      console.log(`  ${name.padEnd(28)} ${tookMs.toFixed(0).padStart(5)} ms   ratio ${(tookMs / bareMs).toFixed(2)}`);
    }
  } finally {
    await lab.destroy();
  }
}

async function timeRun(engine: EngineClient, image: string, [first, ...others]: readonly string[]): Promise<number> {
  await waitForQuiet(QUIET_WAIT_MS);
  const beganAtMs = performance.now();
  const body = { Image: image, NetworkDisabled: first === undefined, HostConfig: { NetworkMode: first ?? 'none' } };
  const { Id } = await engine.json<{ Id: string }>('POST', '/containers/create', body);
  for (const network of others) await engine.json('POST', `/networks/${network}/connect`, { Container: Id });
  await engine.json('POST', `/containers/${Id}/start`);
  const tookMs = performance.now() - beganAtMs;
  await engine.remove(Id);
  return tookMs;
}
