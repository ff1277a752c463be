import { BodyFields, type JsonObject } from './body-fields.ts';

const ENGINE_SOCKETS = ['/var/run/docker.sock', '/run/docker.sock'];

/**
 * The body of a create with its mounts of the Docker socket leading to `socketPath`; undefined when it has none. They
 * become Mounts, which the engine refuses for a path that it cannot see, where a Bind would create a directory.
 */
export function withDockerSocket(json: JsonObject, socketPath: string): JsonObject | undefined {
  const hostConfig = new BodyFields(json).object('HostConfig');
  const isSocketBind = (bind: string): boolean => ENGINE_SOCKETS.some((path) => bind.startsWith(`${path}:`));
  const isSocketMount = (mount: BodyFields): boolean =>
    mount.text('Type') === 'bind' && ENGINE_SOCKETS.includes(mount.text('Source'));
  const binds = hostConfig.texts('Binds');
  const mounts = hostConfig.objects('Mounts');
  if (!binds.some(isSocketBind) && !mounts.some(isSocketMount)) return undefined;
  const converted = binds.filter(isSocketBind).map((bind) => {
    const [, Target, options = ''] = bind.split(':');
    return { Type: 'bind', Source: socketPath, Target, ReadOnly: options.split(',').includes('ro') };
  });
  const kept = mounts.map((mount) => (isSocketMount(mount) ? { ...mount.json, Source: socketPath } : mount.json));
  const Binds = binds.filter((bind) => !isSocketBind(bind));
  return { ...json, HostConfig: { ...hostConfig.json, Binds, Mounts: [...kept, ...converted] } };
}
