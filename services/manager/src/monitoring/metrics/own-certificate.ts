import { Gauge, type Registry } from '@skep/adapter-prometheus';
import type { StateDirectory } from '@skep/adapter-state-dir';
import { type Validity, validityOf, validityProblem } from '@skep/adapter-x509';
import type { Clock } from '@skep/ports';

/** Exposes when the manager's certificate expires. Returns a function that says why it is not valid, or nothing. */
export function watchOwnCertificate(
  state: Pick<StateDirectory, 'loadIdentity'>,
  registry: Registry,
  clock: Clock,
): () => Promise<string> {
  const read = async (): Promise<Validity | undefined> => {
    // The files are being replaced during a renewal, a join or a leave; that must not fail a scrape.
    const identity = await state.loadIdentity().catch(() => undefined);
    return identity && validityOf(identity.certificates.certificatePem);
  };
  new Gauge({
    name: 'skep_manager_certificate_expiry_timestamp_seconds',
    help: "When this manager's certificate expires, in seconds since 1970.",
    registers: [registry],
    async collect() {
      const validity = await read();
      if (validity === undefined) this.remove();
      else this.set(validity.untilMs / 1000);
    },
  });
  return async () => {
    const validity = await read();
    const problem = validity && validityProblem(validity, clock.wallTimeMs());
    return problem === undefined ? '' : `${problem} Check the clock, and the manager's log for a failed renewal.`;
  };
}
