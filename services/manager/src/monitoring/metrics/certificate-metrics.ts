import { Gauge, type Registry } from '@skep/adapter-prometheus';
import type { RouteCertificate } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** Gauges for each host that the proxy serves with TLS. */
export function registerCertificateMetrics(registry: Registry, view: StoreView): void {
  const gauge = (name: string, help: string, valueOf: (certificate: RouteCertificate) => number | undefined): void => {
    new Gauge({
      name,
      help,
      labelNames: ['host'],
      registers: [registry],
      collect() {
        this.reset();
        if (view.cluster()?.proxy?.enabled !== true) return;
        for (const certificate of view.list('certificate')) {
          const value = certificate.unusedSinceMs === undefined ? valueOf(certificate) : undefined;
          if (value !== undefined) this.set({ host: certificate.id }, value);
        }
      },
    });
  };
  gauge(
    'skep_route_certificate_expiry_timestamp_seconds',
    'When the certificate of a host expires.',
    ({ issued }) => issued && issued.notAfterMs / 1000,
  );
  gauge(
    'skep_route_certificate_lifetime_seconds',
    'The whole validity period of the certificate of a host.',
    ({ issued }) => issued && (issued.notAfterMs - issued.notBeforeMs) / 1000,
  );
  gauge(
    'skep_route_certificate_failed',
    '1 if the latest attempt to get a certificate for a host failed, otherwise 0.',
    ({ error }) => Number(error !== ''),
  );
}
