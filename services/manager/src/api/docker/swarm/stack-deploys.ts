// The Engine API has no stacks. "docker stack deploy" lists its stack's services, and then creates or updates every
// service of the file on the same connection. That shows which services are in one file.
import type { CreateServiceRequest, ServiceSpec } from '@skep/contracts';
import { needsDeployedWith, STACK_LABEL, stackOfSpec } from '@skep/objects';

/** By connection: the label filters of its last list of services, and the services written since. */
const DEPLOYS = new WeakMap<object, { readonly labels: readonly string[]; readonly names: Set<string> }>();

export function noteServiceList(connection: object, labels: readonly string[]): void {
  DEPLOYS.set(connection, { labels, names: new Set() });
}

/** Runs a write of the service. If it is part of a deploy, it gets the services that the deploy has written so far. */
export async function withinDeploy<T>(
  connection: object,
  spec: ServiceSpec,
  write: (file: Pick<CreateServiceRequest, 'deployedWith'>) => Promise<T>,
): Promise<T> {
  const deploy = DEPLOYS.get(connection);
  const isOfStack = deploy?.labels.includes(`${STACK_LABEL}=${stackOfSpec(spec) ?? ''}`) === true;
  if (!isOfStack || !needsDeployedWith(spec)) return write({});
  const result = await write({ deployedWith: { items: [...deploy.names] } });
  deploy.names.add(spec.annotations.name);
  return result;
}
