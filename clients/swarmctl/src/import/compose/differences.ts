// In what a container differs from its service in the file. No text has a value, because any of them may be a password.
import type { ServiceSpec } from '@skep/contracts';
import { deepEqual, listedImageName, pathWithin, resolvePort, withDefaultTag } from '@skep/objects';
import type { Container } from './project.ts';

/** `image` is the name that the file has. */
export function findDifferences(spec: ServiceSpec, image: string | undefined, old: Container): readonly string[] {
  const { container } = spec.task;
  const { Config } = old;
  const defaults = old.image?.Config ?? {};
  const hasEntrypoint = container.command.length > 0;
  const command = [
    ...(hasEntrypoint ? container.command : (defaults.Entrypoint ?? [])),
    ...(hasEntrypoint || container.args.length > 0 ? container.args : (defaults.Cmd ?? [])),
  ];
  const oldCommand = [...(Config.Entrypoint ?? []), ...(Config.Cmd ?? [])];
  const ports = (spec.endpoint?.ports ?? []).map(resolvePort).map(portText);
  const oldPorts = oldPortsOf(old).map(portText);
  const added = container.mounts.filter(
    ({ type, target }) =>
      type !== 'tmpfs' && old.Mounts.every((one) => pathWithin(one.Destination, target) === undefined),
  );
  return [
    ...variableDifferences(toVariables([...(defaults.Env ?? []), ...container.env]), toVariables(Config.Env ?? [])),
    !deepEqual(command.filter(Boolean), oldCommand.filter(Boolean)) && 'the command differs',
    (container.user || (defaults.User ?? '')) !== (Config.User ?? '') && 'the user differs',
    image !== undefined &&
      nameOf(image) !== nameOf(Config.Image) &&
      `the image is ${image} here, and ${Config.Image} on the server, which stays until the next deploy`,
    ...ports.filter((one) => !oldPorts.includes(one)).map((one) => `the port ${one} is only published here`),
    ...oldPorts.filter((one) => !ports.includes(one)).map((one) => `the port ${one} is only published on the server`),
    ...added.map(({ target }) => `${target} is only mounted here`),
  ].filter((text) => text !== false);
}

function nameOf(image: string): string {
  return listedImageName(withDefaultTag(image)) ?? image;
}

/** A name without a value unsets the variable. */
function toVariables(lines: readonly string[]): ReadonlyMap<string, string | undefined> {
  return new Map(lines.map((line) => line.split(/=(.*)/s, 2) as [string, string | undefined]));
}

function variableDifferences(
  here: ReadonlyMap<string, string | undefined>,
  there: ReadonlyMap<string, string | undefined>,
): readonly string[] {
  return [...new Set([...here.keys(), ...there.keys()])]
    .filter((name) => here.get(name) !== there.get(name))
    .map((name) => {
      const side = !here.get(name) ? 'only has a value on the server' : !there.get(name) && 'only has a value here';
      return `the variable ${name} ${(here.get(name) || there.get(name)) && side ? side : 'differs'}`;
    });
}

type Port = Pick<ReturnType<typeof resolvePort>, 'hostAddress' | 'publishedPort' | 'targetPort' | 'protocol'>;

export function portText({ hostAddress = '', publishedPort, targetPort, protocol }: Port): string {
  const host = ['', '0.0.0.0', '::'].includes(hostAddress) ? '' : `${hostAddress}:`;
  return `${host}${publishedPort || 'any'}:${targetPort}/${protocol}`;
}

export function oldPortsOf({ HostConfig }: Container): readonly Port[] {
  return Object.entries(HostConfig.PortBindings ?? {}).flatMap(([target, bindings]) => {
    const [number, protocol] = target.split('/') as [string, Port['protocol']];
    const port = { targetPort: Number(number), protocol };
    return (bindings ?? []).map((one) => ({ ...port, hostAddress: one.HostIp, publishedPort: Number(one.HostPort) }));
  });
}
