import type { EngineBodyKind } from '@skep/access';
import type { UserRole } from '@skep/contracts';

/** Who may use a route, and what the audit log says about it. */
export interface RouteRule {
  /** The least role. */
  readonly role: UserRole;
  /** In audit records. Its first word is the kind of object. */
  readonly action: string;
  /** Every outcome is recorded, not only denials. Routes that write through the operator API are recorded there. */
  readonly isAudited?: true;
  /** It concerns every stack, so a user with stacks is denied. */
  readonly isPoolWide?: true;
  /** It runs code in a container, changes it or reads its files, which needs an admin if the container has root. */
  readonly enters?: true;
  /** The allowlist for the body of a caller who is not an admin. */
  readonly body?: EngineBodyKind;
}

type Extras = Omit<RouteRule, 'role' | 'action'>;

const read = (action: string, extras?: Extras): RouteRule => ({ role: 'viewer', action, ...extras });
const operate = (action: string, extras?: Extras): RouteRule => ({ role: 'operator', action, ...extras });
const write = (action: string, extras?: Extras): RouteRule => operate(action, { isAudited: true, ...extras });
const enter = (action: string, extras?: Extras): RouteRule => write(action, { enters: true, ...extras });
const administer = (action: string, extras?: Extras): RouteRule => ({ role: 'admin', action, ...extras });

/** The rule of every route. A route that is not listed is refused. */
export const ROUTE_RULES: Readonly<Record<string, RouteRule>> = {
  'GET /_ping': read('system.ping'),
  'HEAD /_ping': read('system.ping'),
  'GET /version': read('system.version'),
  'GET /info': read('system.info'),
  'GET /events': read('system.events'),
  'GET /system/df': read('system.df', { isPoolWide: true }),
  'GET /plugins': read('plugin.list'),
  'GET /plugins/{id}/json': read('plugin.inspect'),

  'GET /swarm': read('cluster.inspect'),
  'GET /swarm/unlockkey': administer('cluster.unlock-key'),
  'POST /swarm/update': administer('cluster.update'),
  'POST /swarm/unlock': administer('cluster.unlock', { isAudited: true }),
  'POST /swarm/init': administer('cluster.init', { isAudited: true }),
  'POST /swarm/join': administer('cluster.join', { isAudited: true }),
  'POST /swarm/leave': administer('cluster.leave', { isAudited: true }),

  'GET /nodes': read('node.list'),
  'GET /nodes/{id}': read('node.inspect'),
  'POST /nodes/{id}/update': administer('node.update'),
  'DELETE /nodes/{id}': administer('node.remove'),

  'GET /services': read('service.list'),
  'GET /services/{id}': read('service.inspect'),
  'GET /services/{id}/logs': read('service.logs'),
  'POST /services/create': operate('service.create'),
  'POST /services/{id}/update': operate('service.update'),
  'DELETE /services/{id}': operate('service.remove'),
  'GET /tasks': read('task.list'),
  'GET /tasks/{id}': read('task.inspect'),
  'GET /tasks/{id}/logs': read('task.logs'),

  'GET /secrets': read('secret.list'),
  'GET /secrets/{id}': read('secret.inspect'),
  'POST /secrets/create': operate('secret.create'),
  'POST /secrets/{id}/update': operate('secret.update'),
  'DELETE /secrets/{id}': operate('secret.remove'),
  'GET /configs': read('config.list'),
  'GET /configs/{id}': read('config.inspect'),
  'POST /configs/create': operate('config.create'),
  'POST /configs/{id}/update': operate('config.update'),
  'DELETE /configs/{id}': operate('config.remove'),

  'GET /networks': read('network.list'),
  'GET /networks/{id}': read('network.inspect'),
  'POST /networks/create': operate('network.create'),
  'DELETE /networks/{id}': operate('network.remove'),
  'POST /networks/prune': operate('network.prune', { isPoolWide: true }),
  'POST /networks/{id}/connect': enter('network.connect', { body: 'connection' }),
  'POST /networks/{id}/disconnect': write('network.disconnect'),

  'GET /containers/json': read('container.list'),
  'GET /containers/{id}/json': read('container.inspect'),
  'GET /containers/{id}/logs': read('container.logs'),
  'GET /containers/{id}/top': read('container.top'),
  'GET /containers/{id}/stats': read('container.stats'),
  'GET /containers/{id}/changes': read('container.changes'),
  'POST /containers/{id}/wait': read('container.wait'),
  'POST /containers/create': write('container.create', { body: 'container' }),
  'POST /containers/{id}/start': enter('container.start'),
  'POST /containers/{id}/restart': enter('container.restart'),
  'POST /containers/{id}/update': enter('container.update', { body: 'update' }),
  'POST /containers/{id}/rename': enter('container.rename'),
  'POST /containers/{id}/attach': enter('container.attach'),
  'GET /containers/{id}/attach/ws': enter('container.attach'),
  'POST /containers/{id}/resize': operate('container.resize', { enters: true }),
  'GET /containers/{id}/export': enter('container.export'),
  'HEAD /containers/{id}/archive': operate('container.stat', { enters: true }),
  'GET /containers/{id}/archive': enter('container.copy-from'),
  'PUT /containers/{id}/archive': enter('container.copy-to'),
  'POST /containers/{id}/stop': write('container.stop'),
  'POST /containers/{id}/kill': write('container.kill'),
  'POST /containers/{id}/pause': write('container.pause'),
  'POST /containers/{id}/unpause': write('container.unpause'),
  'DELETE /containers/{id}': write('container.remove'),
  'DELETE /containers/{id}/{id}': write('container.unlink', { isPoolWide: true }),
  'POST /containers/prune': write('container.prune', { isPoolWide: true }),
  'POST /containers/{id}/exec': enter('container.exec', { body: 'exec' }),
  'POST /exec/{id}/start': operate('exec.start', { enters: true }),
  'POST /exec/{id}/resize': operate('exec.resize', { enters: true }),
  'GET /exec/{id}/json': operate('exec.inspect', { enters: true }),

  'GET /volumes': read('volume.list'),
  'GET /volumes/{id}': read('volume.inspect'),
  'POST /volumes/create': write('volume.create', { body: 'volume' }),
  'DELETE /volumes/{id}': write('volume.remove'),
  'POST /volumes/prune': write('volume.prune', { isPoolWide: true }),

  'GET /images/json': read('image.list'),
  'GET /images/{id}/json': read('image.inspect'),
  'GET /images/{id}/history': read('image.history'),
  'GET /images/get': write('image.save'),
  'GET /images/{id}/get': write('image.save'),
  'POST /images/create': write('image.pull'),
  'POST /images/load': write('image.load'),
  'POST /images/{id}/tag': write('image.tag'),
  'POST /images/{id}/push': write('image.push'),
  'POST /commit': enter('container.commit'),
  'DELETE /images/{id}': write('image.remove', { isPoolWide: true }),
  'POST /images/prune': write('image.prune', { isPoolWide: true }),
  'GET /images/search': operate('image.search'),
  'GET /distribution/{id}/json': operate('image.resolve'),
  'POST /auth': operate('registry.login'),

  'POST /build': write('image.build'),
  'POST /build/cancel': write('build.cancel'),
  'POST /build/prune': write('build.prune', { isPoolWide: true }),
  'POST /grpc': operate('build.connect'),
  'POST /session': operate('build.session'),
};

/** The key of a route in the table. `pattern` is the router's, such as `/containers/:reference/json`. */
export function routeKey(method: string, pattern: string): string {
  return `${method} ${pattern.replace(/:\w+/g, '{id}')}`;
}
