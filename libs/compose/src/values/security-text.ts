// Separate from the parser, which reads files, because the dashboard's page imports this too.
import type { SecurityConfig } from '@skep/contracts';

export function formatSecurity(security: SecurityConfig | undefined): string {
  if (security === undefined) return '';
  const { seccomp, appArmor } = security;
  return [
    security.noNewPrivileges ? 'no-new-privileges' : '',
    seccomp === undefined ? '' : `seccomp=${seccomp.mode}`,
    appArmor === undefined ? '' : `apparmor=${appArmor.profile || appArmor.mode}`,
    ...security.labelOptions.map((option) => `label=${option}`),
  ]
    .filter((part) => part !== '')
    .join(' ');
}
