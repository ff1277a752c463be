import type { CreateServiceResponse, UpdateServiceResponse } from '@skep/contracts';

/** The warnings in the answer to a write, each with the service's name. An older manager sends none. */
export function serviceWarningsOf({
  service,
  warnings,
}: CreateServiceResponse | UpdateServiceResponse): readonly string[] {
  return (warnings?.items ?? []).map((warning) => `service ${service.spec.annotations.name}: ${warning}`);
}
