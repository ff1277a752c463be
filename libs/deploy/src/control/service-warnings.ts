import type { CreateServiceResponse, UpdateServiceResponse } from '@skep/contracts';

/** The warnings of a create or an update, each with the name of its service. */
export function serviceWarningsOf({
  service,
  warnings,
}: CreateServiceResponse | UpdateServiceResponse): readonly string[] {
  return (warnings?.items ?? []).map((text) => `service ${service.spec.annotations.name}: ${text}`);
}
