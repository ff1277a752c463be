import type { IncomingMessage } from 'node:http';
import type { CanActivate, ExecutionContext } from '@nestjs/common';
import { checkEngineBody, hasRole, roleDenial, rootAccessDenial } from '@skep/access';
import { mustExist } from '@skep/base';
import type { Backend } from '../backend.ts';
import { DockerCall } from '../docker-call.ts';
import { auditCall, recordResult } from './call-audit.ts';
import { AccessDenied, deny } from './denial.ts';
import { RESPONSE_FILTERS, type ResponseFilter } from './response-filters.ts';
import { type Operation, ROUTE_RULES, routeKey } from './route-rules.ts';
import { type Scope, type ScopeRequest, SCOPES } from './scopes.ts';

const REFUSED_FIELDS_MAX = 5;

interface RoutedRequest {
  readonly raw: IncomingMessage;
  readonly params: Readonly<Record<string, string>>;
  readonly routeOptions: { readonly url?: string };
}

/** Applies the declaration of a route's operation before the route runs. */
export class RouteGuard implements CanActivate {
  private readonly backend: Backend;

  constructor(backend: Backend) {
    this.backend = backend;
  }

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { backend } = this;
    const { raw, params, routeOptions } = context.switchToHttp().getRequest<RoutedRequest>();
    const call = DockerCall.of(raw);
    const route = routeKey(call.method, routeOptions.url ?? '');
    const operation = mustExist(ROUTE_RULES[route], `the operation of ${route}`);
    const [reference = ''] = Object.values(params);
    const named = ['name', 'container', 'fromImage', 'repo', 't', 'names'].map((name) => call.query.get(name));
    call.objectName = [reference, ...named].find(Boolean) ?? '';
    try {
      await admit({ call, backend, route, reference }, operation);
    } catch (error) {
      // A denial is recorded here, because the call has no result if its client has gone in the meantime.
      if (error instanceof AccessDenied) recordResult(backend, call, operation.action, error);
      else auditCall(backend, call, operation);
      throw error;
    }
    auditCall(backend, call, operation);
    return true;
  }
}

async function admit(request: ScopeRequest, operation: Operation): Promise<void> {
  const { call, backend, route } = request;
  const { principal } = call;
  Object.assign(call.bodyLimits, operation.bodyLimits);
  if (!hasRole(principal, 'admin')) {
    deny(roleDenial(principal, operation.role, route));
    await checkSettings(call, operation);
    const filter: ResponseFilter | undefined = RESPONSE_FILTERS[operation.filter];
    if (filter !== undefined) call.filterWith((answer) => filter(answer as never, principal, backend.view));
  }
  for (const name of operation.scope) {
    const scope: Scope = SCOPES[name];
    call.addTargets((await scope(request)) ?? {});
  }
}

async function checkSettings(call: DockerCall, operation: Operation): Promise<void> {
  const { principal, headers } = call;
  deny(await operation.parameters?.(call));
  // An engine would read further parameters from a form.
  if (/form/i.test(headers['content-type'] ?? '')) delete headers['content-type'];
  if (operation.body === undefined) return;
  const { body, refused } = checkEngineBody(operation.body, await call.json());
  const fields = refused.slice(0, REFUSED_FIELDS_MAX).map((path) => path.slice(0, 100));
  if (fields.length > 0) deny(rootAccessDenial(principal, `The request sets ${fields.join(', ')}`));
  call.replaceJson(body);
}
