import type { ProblemList } from './spec-problem.ts';

/** A DNS label holds no more (RFC 1035), and a service's name becomes one. */
export const NAME_LENGTH_MAX = 63;

/** As Swarm has it: a DNS label in which underscores are also allowed, since stacks name services `stack_service`. */
const NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9_-]*[a-zA-Z0-9])?$/;
const HOSTNAME_LABEL = /^[a-zA-Z0-9_](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?$/;
const HOSTNAME_LENGTH_MAX = 253;

/** A network's name ends the DNS names of its members, so it may have several labels. */
export function checkNetworkName(list: ProblemList, path: string, name: string): void {
  list.check(
    name.length <= NAME_LENGTH_MAX && name.split('.').every((label) => NAME.test(label)),
    path,
    name,
    `1 to ${NAME_LENGTH_MAX} letters, digits, "-", "_" and ".", with a letter or digit at both ends and around dots`,
  );
}

/** The name of a service, volume or cluster. */
export function checkName(list: ProblemList, path: string, name: string): void {
  list.check(
    name.length <= NAME_LENGTH_MAX && NAME.test(name),
    path,
    name,
    `1 to ${NAME_LENGTH_MAX} letters, digits, "-" and "_", with a letter or digit at both ends`,
  );
}

/** Labels may hold any value; a name must be there, and without blanks. */
export function checkLabels(list: ProblemList, path: string, labels: Readonly<Record<string, string>>): void {
  for (const name of Object.keys(labels)) {
    list.check(/^[^\s=]+$/.test(name), path, name, 'label names without whitespace or "="');
  }
}

/** Other names for a service on a network; they must be resolvable. */
export function checkAliases(list: ProblemList, path: string, aliases: readonly string[]): void {
  aliases.forEach((alias, index) => {
    list.check(isHostname(alias), `${path}[${index}]`, alias, 'a DNS name');
  });
}

/** One or more DNS labels, at most 253 characters. Underscores pass: Docker gives such names. */
export function isHostname(text: string): boolean {
  return text.length <= HOSTNAME_LENGTH_MAX && text.split('.').every((label) => HOSTNAME_LABEL.test(label));
}
