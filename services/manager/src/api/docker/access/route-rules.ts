import type { EngineBodyKind } from '@skep/access';
import { assert } from '@skep/base';
import type { UserRole } from '@skep/contracts';
import { OPERATOR_METHODS, type OperatorMethod } from '../../operator/methods.ts';
import type { AuditRule } from './call-audit.ts';
import { buildOptionDenial, logsDenial, type ParameterDenial, startDenial, topDenial } from './parameter-denial.ts';
import type { RESPONSE_FILTERS } from './response-filters.ts';
import type { SCOPES } from './scopes.ts';

type ScopeName = keyof typeof SCOPES;

/** Who may use an operation of the Docker API, what they get to see, and what the audit log says about it. */
export interface Operation extends AuditRule {
  /** The least role. */
  readonly role: UserRole;
  /** The objects that it concerns. They are found and checked, in this order, before the route runs. */
  readonly scope: readonly ScopeName[];
  readonly filter: keyof typeof RESPONSE_FILTERS;
  /** The allowlist for the body of a caller who is not an admin. */
  readonly body?: EngineBodyKind;
  readonly parameters?: ParameterDenial;
  /** For a JSON body whose limits differ from the usual ones. */
  readonly bodyLimits?: { readonly bytesMax?: number; readonly valuesMax?: number };
}

type Declare = (
  action: string,
  scope: ScopeName | readonly [ScopeName, ScopeName],
  filter: Operation['filter'],
  limits?: Pick<Operation, 'body' | 'parameters' | 'bodyLimits'>,
) => Operation;

function declarer(role: UserRole, audit: Operation['audit']): Declare {
  return (action, scope, filter, limits) => ({ action, role, scope: [scope].flat(), filter, audit, ...limits });
}

const read = declarer('viewer', 'denials');
const operate = declarer('operator', 'denials');
const write = declarer('operator', 'all');
const administer = declarer('admin', 'all');

/** A route that translates an RPC has its role. The operator API applies the rest of the RPC's row. */
function rpc(
  action: string,
  { role }: Pick<OperatorMethod, 'role'>,
  more?: Omit<Partial<Operation>, 'role'>,
): Operation {
  assert(role !== 'internal', `${action} names an RPC that only managers may call`);
  return { action, role, scope: ['rpc'], filter: 'rpc', audit: 'denials', ...more };
}

const { Control, Images, Logs } = OPERATOR_METHODS;
const PING = read('system.ping', 'none', 'nothing-to-hide');
const ATTACH = write('container.attach', 'enter-container', 'nothing-to-hide');
const SAVE = write('image.save', 'none', 'nothing-to-hide');
/** Clients list each port of a published range, with six values. */
const CONTAINER_BODY = { body: 'container', bodyLimits: { valuesMax: 70_000 } } as const;
/** Room for the largest valid task. Its size is checked only after its templates, which takes time. */
const SERVICE_BODY = { bodyLimits: { bytesMax: 1024 * 1024 } };

/** The operation of every route. A route that is not listed is refused. */
export const ROUTE_RULES: Readonly<Record<string, Operation>> = {
  'GET /_ping': PING,
  'HEAD /_ping': PING,
  'GET /version': read('system.version', 'none', 'nothing-to-hide'),
  'GET /info': read('system.info', 'none', 'info'),
  'GET /events': read('system.events', 'none', 'event'),
  'GET /system/df': read('system.df', 'cluster', 'disk-usage'),
  'GET /plugins': read('plugin.list', 'none', 'nothing-to-hide'),
  'GET /plugins/{id}/json': read('plugin.inspect', 'none', 'nothing-to-hide'),

  'GET /swarm': rpc('cluster.inspect', Control.getCluster),
  'GET /swarm/unlockkey': rpc('cluster.unlock-key', Control.getUnlockKey),
  'POST /swarm/update': rpc('cluster.update', Control.updateCluster),
  'POST /swarm/unlock': administer('cluster.unlock', 'none', 'nothing-to-hide'),
  'POST /swarm/init': administer('cluster.init', 'none', 'nothing-to-hide'),
  'POST /swarm/join': administer('cluster.join', 'none', 'nothing-to-hide'),
  'POST /swarm/leave': administer('cluster.leave', 'none', 'nothing-to-hide'),

  'GET /nodes': rpc('node.list', Control.listNodes),
  'GET /nodes/{id}': rpc('node.inspect', Control.getNode),
  'POST /nodes/{id}/update': rpc('node.update', Control.updateNode),
  'DELETE /nodes/{id}': rpc('node.remove', Control.removeNode),

  'GET /services': rpc('service.list', Control.listServices),
  'GET /services/{id}': rpc('service.inspect', Control.getService),
  'GET /services/{id}/logs': rpc('service.logs', Logs.subscribeLogs),
  'POST /services/create': rpc('service.create', Control.createService, SERVICE_BODY),
  'POST /services/{id}/update': rpc('service.update', Control.updateService, SERVICE_BODY),
  'DELETE /services/{id}': rpc('service.remove', Control.removeService),
  'GET /tasks': rpc('task.list', Control.listTasks),
  'GET /tasks/{id}': rpc('task.inspect', Control.getTask),
  'GET /tasks/{id}/logs': rpc('task.logs', Logs.subscribeLogs),

  'GET /secrets': rpc('secret.list', Control.listSecrets),
  'GET /secrets/{id}': rpc('secret.inspect', Control.getSecret),
  'POST /secrets/create': rpc('secret.create', Control.createSecret),
  'POST /secrets/{id}/update': rpc('secret.update', Control.updateSecret),
  'DELETE /secrets/{id}': rpc('secret.remove', Control.removeSecret),
  'GET /configs': rpc('config.list', Control.listConfigs),
  'GET /configs/{id}': rpc('config.inspect', Control.getConfig),
  'POST /configs/create': rpc('config.create', Control.createConfig),
  'POST /configs/{id}/update': rpc('config.update', Control.updateConfig),
  'DELETE /configs/{id}': rpc('config.remove', Control.removeConfig),

  'GET /networks': rpc('network.list', Control.listNetworks),
  'GET /networks/{id}': rpc('network.inspect', Control.getNetwork, { filter: 'network' }),
  'POST /networks/create': rpc('network.create', Control.createNetwork),
  'DELETE /networks/{id}': rpc('network.remove', Control.removeNetwork, { scope: ['own-network'] }),
  'POST /networks/prune': rpc('network.prune', Control.removeNetwork, { scope: ['cluster'] }),
  'POST /networks/{id}/connect': write('network.connect', 'join-network', 'nothing-to-hide', { body: 'connection' }),
  'POST /networks/{id}/disconnect': write('network.disconnect', 'leave-network', 'nothing-to-hide'),

  'GET /containers/json': read('container.list', 'see-list-bounds', 'containers'),
  'GET /containers/{id}/json': read('container.inspect', 'see-record', 'container'),
  'GET /containers/{id}/logs': read('container.logs', 'see-container', 'nothing-to-hide', { parameters: logsDenial }),
  'GET /containers/{id}/top': read('container.top', 'see-container', 'processes', { parameters: topDenial }),
  'GET /containers/{id}/stats': read('container.stats', 'see-container', 'nothing-to-hide'),
  'GET /containers/{id}/changes': read('container.changes', 'see-container', 'nothing-to-hide'),
  'POST /containers/{id}/wait': read('container.wait', 'see-container', 'nothing-to-hide'),
  'POST /containers/create': write('container.create', 'new-container', 'nothing-to-hide', CONTAINER_BODY),
  'POST /containers/{id}/start': write('container.start', 'enter-container', 'nothing-to-hide', {
    parameters: startDenial,
  }),
  'POST /containers/{id}/restart': write('container.restart', 'enter-container', 'nothing-to-hide'),
  'POST /containers/{id}/update': write('container.update', 'enter-container', 'nothing-to-hide', { body: 'update' }),
  'POST /containers/{id}/rename': write(
    'container.rename',
    ['new-container-name', 'enter-container'],
    'nothing-to-hide',
  ),
  'POST /containers/{id}/attach': ATTACH,
  'GET /containers/{id}/attach/ws': ATTACH,
  'POST /containers/{id}/resize': operate('container.resize', 'enter-container', 'nothing-to-hide'),
  'GET /containers/{id}/export': write('container.export', 'enter-container', 'nothing-to-hide'),
  'HEAD /containers/{id}/archive': operate('container.stat', 'enter-container', 'nothing-to-hide'),
  'GET /containers/{id}/archive': write('container.copy-from', 'enter-container', 'nothing-to-hide'),
  'PUT /containers/{id}/archive': write('container.copy-to', 'enter-container', 'nothing-to-hide'),
  'POST /containers/{id}/stop': write('container.stop', 'see-container', 'nothing-to-hide'),
  'POST /containers/{id}/kill': write('container.kill', 'see-container', 'nothing-to-hide'),
  'POST /containers/{id}/pause': write('container.pause', 'see-container', 'nothing-to-hide'),
  'POST /containers/{id}/unpause': write('container.unpause', 'see-container', 'nothing-to-hide'),
  'DELETE /containers/{id}': write('container.remove', 'see-record', 'nothing-to-hide'),
  'DELETE /containers/{id}/{id}': write('container.unlink', ['cluster', 'see-link-parent'], 'nothing-to-hide'),
  'POST /containers/prune': write('container.prune', 'cluster', 'nothing-to-hide'),
  'POST /containers/{id}/exec': write('container.exec', 'enter-container', 'nothing-to-hide', { body: 'exec' }),
  'POST /exec/{id}/start': operate('exec.start', 'enter-exec', 'nothing-to-hide'),
  'POST /exec/{id}/resize': operate('exec.resize', 'enter-exec', 'nothing-to-hide'),
  'GET /exec/{id}/json': operate('exec.inspect', 'enter-exec', 'nothing-to-hide'),

  'GET /volumes': read('volume.list', 'none', 'volumes'),
  'GET /volumes/{id}': read('volume.inspect', 'own-volume', 'volume'),
  'POST /volumes/create': write('volume.create', 'new-volume', 'nothing-to-hide', { body: 'volume' }),
  'DELETE /volumes/{id}': write('volume.remove', 'own-volume', 'nothing-to-hide'),
  'POST /volumes/prune': write('volume.prune', 'cluster', 'nothing-to-hide'),

  'GET /images/json': read('image.list', 'none', 'nothing-to-hide'),
  'GET /images/{id}/json': read('image.inspect', 'none', 'image'),
  'GET /images/{id}/history': read('image.history', 'none', 'history'),
  // They can hold a build's arguments.
  'GET /images/{id}/attestations': operate('image.attestations', 'none', 'nothing-to-hide'),
  'GET /images/get': SAVE,
  'GET /images/{id}/get': SAVE,
  'POST /images/create': write('image.pull', 'pulled-name', 'nothing-to-hide'),
  'POST /images/load': write('image.load', 'loaded-names', 'nothing-to-hide'),
  'POST /images/{id}/tag': write('image.tag', 'new-tag', 'nothing-to-hide'),
  'POST /images/{id}/push': write('image.push', 'none', 'nothing-to-hide'),
  'POST /commit': write('container.commit', ['new-image-name', 'enter-committed'], 'nothing-to-hide'),
  'DELETE /images/{id}': write('image.remove', ['cluster', 'removed-names'], 'nothing-to-hide'),
  'POST /images/prune': write('image.prune', 'cluster', 'nothing-to-hide'),
  'GET /images/search': operate('image.search', 'none', 'nothing-to-hide'),
  'GET /distribution/{id}/json': rpc('image.resolve', Images.resolveImage, {
    scope: ['none'],
    filter: 'nothing-to-hide',
  }),
  'POST /auth': operate('registry.login', 'none', 'nothing-to-hide'),

  'POST /build': write('image.build', 'built-names', 'nothing-to-hide', { parameters: buildOptionDenial }),
  'GET /build/node': operate('build.node', 'none', 'nothing-to-hide'),
  'POST /build/cancel': write('build.cancel', 'none', 'nothing-to-hide'),
  'POST /build/prune': write('build.prune', 'cluster', 'nothing-to-hide'),
  'POST /grpc': operate('build.connect', 'buildkit', 'nothing-to-hide'),
  'POST /session': operate('build.session', 'none', 'nothing-to-hide'),
};

/** The key of a route in the table. `pattern` is the router's, such as `/containers/:reference/json`. */
export function routeKey(method: string, pattern: string): string {
  return `${method} ${pattern.replace(/:\w+/g, '{id}')}`;
}
