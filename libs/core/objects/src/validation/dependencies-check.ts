import type { Dependencies } from '@skep/contracts';
import type { ProblemList } from './spec-problem.ts';

/** More are planned as steps of a job; each is looked at whenever the service is. */
const DEPENDENCIES_MAX = 32;

/** What can be said of them without the other services: whether those exist is the Control API's to say. */
export function checkDependencies(list: ProblemList, ownName: string, dependencies: Dependencies | undefined): void {
  if (dependencies === undefined) return;
  const { services } = dependencies;
  list.check(
    services.length <= DEPENDENCIES_MAX,
    'dependsOn.services',
    services.length,
    `at most ${DEPENDENCIES_MAX} services`,
  );
  const seen = new Set<string>();
  services.forEach(({ service }, index) => {
    const path = `dependsOn.services[${index}].service`;
    list.check(service !== '', path, service, "a service's name");
    list.check(service !== ownName, path, service, 'another service, because a service cannot depend on itself');
    list.check(!seen.has(service), path, service, 'each service only once');
    seen.add(service);
  });
}
