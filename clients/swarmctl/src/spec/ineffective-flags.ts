import { parsePair } from '@skep/compose/values';
import type { ServiceSpec } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { FlagReader } from './flag-reader.ts';
import { applyServiceFlags, type FlagContext } from './service-changes.ts';
import { LISTS } from './service-flags.ts';

/** Lists in which a later value can replace an earlier one. CliCommand checks those of the form NAME=VALUE. */
const KEYED_LISTS = [
  'publish',
  'route',
  'depends-on',
  'network',
  'generic-resource',
  'mount',
  'secret',
  'config',
  'security-opt',
  'ulimit',
];

/** The spec that one list flag alone would produce with these values. */
type Trial = (flag: string, texts: readonly string[]) => ServiceSpec;

/**
 * A warning for each service flag that has no effect. List values are tried on the spec rather than matched a second
 * time here, so the warnings cannot disagree with what the flags do.
 */
export function ineffectiveServiceFlags(
  before: ServiceSpec,
  flags: FlagReader,
  outside: FlagContext,
): readonly string[] {
  const trial: Trial = (flag, texts) =>
    applyServiceFlags(before, flags.only(flag, texts), { ...outside, envFileLines: [] });
  return [
    ...unmatchedRemovals(before.annotations.name, flags, trial),
    ...replacedValues(flags, trial),
    ...malformedLogOptions(flags),
  ];
}

function unmatchedRemovals(service: string, flags: FlagReader, trial: Trial): readonly string[] {
  return LISTS.flatMap(({ name, removed }) => {
    const flag = `${name}-rm`;
    const unmatched = flags.removed(name).filter((text) => deepEqual(trial(flag, [text]), trial(flag, [])));
    return unmatched.map(
      (text) =>
        `--${flag} "${text}" matches nothing in service ${service}, so it removed nothing. ` +
        `It takes <${removed}>; see "swarmctl service inspect --pretty ${service}".`,
    );
  });
}

function replacedValues(flags: FlagReader, trial: Trial): readonly string[] {
  return KEYED_LISTS.flatMap((name) => {
    const texts = flags.added(name);
    if (texts.length < 2) return [];
    const flag = flags.addedFlag(name);
    const result = trial(flag, texts);
    const replaced = texts.filter((text) => !deepEqual(trial(flag, [...texts, text]), result));
    return replaced.map((text) => `--${flag} "${text}" is overridden by a later --${flag}. Specify only one of them.`);
  });
}

/** A warning for each --log-opt that is left out. */
export function malformedLogOptions(flags: FlagReader): readonly string[] {
  const malformed = flags.list('log-opt').filter((text) => parsePair(text).kind === 'problem');
  return malformed.map((text) => `--log-opt "${text}" is ignored. Write it as NAME=VALUE.`);
}
