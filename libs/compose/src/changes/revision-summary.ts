import type { PlannedField, ServiceDifference } from '@skep/contracts';
import { keysOf } from './changed-keys.ts';

/** What a revision changed, in one line: "web: image 1.8, x-routes; added cache". Its only values are images. */
export function summariseChanges(stack: string, services: readonly ServiceDifference[]): string {
  const short = ({ name }: ServiceDifference): string =>
    name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
  const namesOf = (group: readonly ServiceDifference[]): string => group.map(short).join(', ');
  const { create, remove, update = [] } = Object.groupBy(services, ({ deed }) => deed);
  return [
    ...(create === undefined ? [] : [`added ${namesOf(create)}`]),
    ...(remove === undefined ? [] : [`removed ${namesOf(remove)}`]),
    ...[...Map.groupBy(update, summariseKeys)].map(([keys, group]) => `${namesOf(group)}: ${keys}`),
  ].join('; ');
}

function summariseKeys(service: ServiceDifference): string {
  const groups = Map.groupBy(keysOf(service), ({ path }) => sectionOf(path));
  const words = [...groups].map(([section, [first, ...more]]) =>
    first === undefined || more.length > 0 ? section : describeKey(first),
  );
  return words.join(', ') || 'hidden values';
}

/** What several changed keys are summed up as. */
function sectionOf(key: string): string {
  return /^volumes\..*\.x-backup(\.|$)/.test(key) ? 'x-backup' : (/^(deploy\.)?[^.]*/.exec(key)?.[0] ?? key);
}

function describeKey({ path, before, after }: PlannedField): string {
  if (path !== 'image') return path.replace(/^volumes\..*\.(?=x-backup(\.|$))/, '');
  if (after === '' || after.endsWith(')')) return 'new image';
  const repository = before.replace(/[^:/]*$/, '');
  return `image ${repository.endsWith(':') && after.startsWith(repository) ? after.slice(repository.length) : after}`;
}
