import type { IncomingMessage } from 'node:http';
import type { CanActivate, ExecutionContext } from '@nestjs/common';
import { checkEngineBody, hasRole, roleDenial, rootAccessDenial } from '@skep/access';
import type { Backend } from '../backend.ts';
import { DockerCall } from '../docker-call.ts';
import { auditCall } from './call-audit.ts';
import { AccessDenied, deny } from './denial.ts';
import { parameterDenial, poolWideDenial } from './parameter-denial.ts';
import { ROUTE_RULES, type RouteRule, routeKey } from './route-rules.ts';

const REFUSED_FIELDS_MAX = 5;

interface RoutedRequest {
  readonly raw: IncomingMessage;
  readonly params: Readonly<Record<string, string>>;
  readonly routeOptions: { readonly url?: string };
}

/** Applies a route's rule before the route runs. The containers and volumes that it names are checked when found. */
export class RouteGuard implements CanActivate {
  private readonly backend: Backend;

  constructor(backend: Backend) {
    this.backend = backend;
  }

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { raw, params, routeOptions } = context.switchToHttp().getRequest<RoutedRequest>();
    const call = DockerCall.of(raw);
    const key = routeKey(call.method, routeOptions.url ?? '');
    const rule = ROUTE_RULES[key];
    if (rule === undefined) throw new AccessDenied(`${key} has no access rule, so nobody may use it.`);
    const { query, principal } = call;
    const named = ['name', 'container', 'fromImage', 'repo', 't', 'names'].map((name) => query.get(name));
    call.objectName = [...Object.values(params), ...named].find(Boolean) ?? '';
    call.entersContainer = rule.enters === true;
    auditCall(this.backend, call, rule);
    if (!hasRole(principal, 'admin')) await limit(call, key, rule);
    return true;
  }
}

async function limit(call: DockerCall, key: string, rule: RouteRule): Promise<void> {
  const { principal, headers } = call;
  deny(roleDenial(principal, rule.role, key));
  if (rule.isPoolWide) deny(poolWideDenial(principal, key));
  deny(parameterDenial(principal, rule.action, call.query));
  // An engine would read further parameters from a form.
  if (/form/i.test(headers['content-type'] ?? '')) delete headers['content-type'];
  if (rule.action === 'container.start' && Object.keys((await call.json()) ?? {}).length > 0) {
    deny(rootAccessDenial(principal, 'The request gives host settings at the start'));
  }
  if (rule.body === undefined) return;
  const { body, refused } = checkEngineBody(rule.body, await call.json());
  const fields = refused.slice(0, REFUSED_FIELDS_MAX).map((path) => path.slice(0, 100));
  if (fields.length > 0) deny(rootAccessDenial(principal, `The request sets ${fields.join(', ')}`));
  call.replaceJson(body);
}
