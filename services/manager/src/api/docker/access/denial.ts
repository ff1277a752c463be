import { DockerError } from '@skep/docker-api';

/** A request that the caller's rights do not allow. The message goes into the audit log. */
export class AccessDenied extends DockerError {
  constructor(reason: string) {
    super(403, reason);
  }
}

/** Throws AccessDenied if there is a reason. */
export function deny(reason: string | undefined): void {
  if (reason !== undefined) throw new AccessDenied(reason);
}
