import { type Parsed, problem, value } from './parsed.ts';
import { readFileSync } from 'node:fs';
import type { Confinement, SecurityConfig } from '@skep/contracts';

const EXPECTED =
  'no-new-privileges, seccomp=unconfined|default|FILE, apparmor=unconfined|default|PROFILE, ' +
  'or label=disable|PART:VALUE';

/** One change to a container's security options. */
export type SecurityChange = (before: SecurityConfig) => SecurityConfig;

export const PLAIN_SECURITY: SecurityConfig = { noNewPrivileges: false, labelOptions: [] };

/** As `docker run --security-opt` has it. A seccomp profile is read here and travels with the service. */
export function parseSecurityOption(text: string): Parsed<SecurityChange> {
  const found = /^([a-z-]+)(?:[=:](.*))?$/s.exec(text);
  const [, name = '', given = ''] = found ?? [];
  switch (name) {
    case 'no-new-privileges':
      if (!/^(true|false|)$/.test(given)) return problem(EXPECTED);
      return value((before) => ({ ...before, noNewPrivileges: given !== 'false' }));
    case 'seccomp': {
      const seccomp = parseSeccomp(given);
      return seccomp.kind === 'problem' ? seccomp : value((before) => ({ ...before, seccomp: seccomp.value }));
    }
    case 'apparmor':
      if (given === '') return problem(EXPECTED);
      return value((before) => ({ ...before, appArmor: toConfinement(given) }));
    case 'label':
      if (given === '') return problem(EXPECTED);
      return value((before) => ({ ...before, labelOptions: [...new Set([...before.labelOptions, given])] }));
    default:
      return problem(EXPECTED);
  }
}

/** Parses --security-opt-rm: an option's name, or a whole label option. */
export function parseSecurityRemoval(text: string): Parsed<SecurityChange> {
  switch (text) {
    case 'no-new-privileges':
      return value((before) => ({ ...before, noNewPrivileges: false }));
    case 'seccomp':
      return value(({ seccomp: _, ...rest }) => rest);
    case 'apparmor':
      return value(({ appArmor: _, ...rest }) => rest);
    case 'label':
      return value((before) => ({ ...before, labelOptions: [] }));
    default: {
      const option = /^label[=:](.+)$/.exec(text)?.[1];
      if (option === undefined) return problem('no-new-privileges, seccomp, apparmor, label or label=OPTION');
      return value((before) => ({ ...before, labelOptions: before.labelOptions.filter((known) => known !== option) }));
    }
  }
}

/** Undefined when nothing differs from what the engine does by itself. */
export function securityOrNone(security: SecurityConfig): SecurityConfig | undefined {
  const { noNewPrivileges, seccomp, appArmor, labelOptions } = security;
  const isPlain = !noNewPrivileges && seccomp === undefined && appArmor === undefined && labelOptions.length === 0;
  return isPlain ? undefined : security;
}

function toConfinement(given: string): Confinement {
  return given === 'unconfined' || given === 'default'
    ? { mode: given, profile: '' }
    : { mode: 'custom', profile: given };
}

function parseSeccomp(given: string): Parsed<Confinement> {
  if (given === '') return problem(EXPECTED);
  if (given === 'unconfined' || given === 'default' || given.startsWith('{')) return value(toConfinement(given));
  try {
    return value(toConfinement(readFileSync(given, 'utf8')));
  } catch {
    return problem('unconfined, default, or the path of a readable seccomp profile');
  }
}
