import { mkdirSync, writeFileSync } from 'node:fs';
import { ensureDebianPackages, eventually, type LabHost } from '@skep/testing';
import { SETTLE_TIMEOUT_MS } from './cluster-fixture.ts';

/** What `htpasswd -B` makes of the user `lab` with the password `lab-password`. */
const PASSWORD_FILE = 'lab:$2b$05$abcdefghijklmnopqrstuuL/Ej5MNdcjasz4Sr7bjTMIxZn.WGpgG\n';

/** Starts two registries with the same images on a host of the lab, and returns their addresses. */
export async function startRegistries(
  host: LabHost,
  listenAddress: string = host.address,
): Promise<{ readonly open: string; readonly locked: string }> {
  await ensureDebianPackages(['docker-registry']);
  const directory = `${host.directory}/registry`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/passwords`, PASSWORD_FILE);
  const start = async (name: string, port: number, more: string): Promise<string> => {
    const address = `${listenAddress}:${port}`;
    const storage = `storage: { filesystem: { rootdirectory: ${directory}/data } }`;
    writeFileSync(`${directory}/${name}.yml`, `version: 0.1\n${storage}\nhttp: { addr: '${address}' }\n${more}\n`);
    await host.spawn(['docker-registry', 'serve', `${directory}/${name}.yml`], { what: name });
    const what = `the ${name} registry answers`;
    await eventually(() => host.probe().get(`http://${address}/v2/`), { timeoutMs: SETTLE_TIMEOUT_MS, what });
    return address;
  };
  return {
    open: await start('open', 5000, ''),
    locked: await start('locked', 5001, `auth: { htpasswd: { realm: lab, path: ${directory}/passwords } }`),
  };
}
