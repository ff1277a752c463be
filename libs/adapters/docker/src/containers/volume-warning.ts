import type { VolumeOptions } from '@skep/contracts';

/** The reply of GET /volumes/NAME, as far as it is compared. */
export interface VolumeJson {
  readonly Driver?: string;
  readonly Options?: Readonly<Record<string, string>> | null;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

/** Labels that a stack gives its volumes unasked. */
const ADDED_LABEL = /^com\.(docker\.stack|skep)\./;

/**
 * Warns if an existing volume differs from a mount's settings, which the engine applies only to a new volume. Values
 * are left out of the text, since mount options often hold passwords.
 */
export function volumeWarning(name: string, wanted: VolumeOptions, found: VolumeJson): string | undefined {
  const options = found.Options ?? {};
  // A mount without options takes the volume as it is, which is how one made beforehand is used.
  const hasOptions = Object.keys(wanted.driverOptions).length > 0;
  const optionNames = hasOptions ? Object.keys({ ...wanted.driverOptions, ...options }) : [];
  const driver = wanted.driver || (hasOptions ? 'local' : '');
  const isOtherDriver = driver !== '' && withoutLatest(driver) !== withoutLatest(found.Driver ?? '');
  const differences = [
    ...(isOtherDriver ? [`driver ("${found.Driver}", not "${driver}")`] : []),
    ...optionNames.filter((key) => options[key] !== wanted.driverOptions[key]).map((key) => `option "${key}"`),
    ...Object.entries(wanted.labels)
      .filter(([key, value]) => !ADDED_LABEL.test(key) && found.Labels?.[key] !== value)
      .map(([key]) => `label "${key}"`),
  ];
  if (differences.length === 0) return undefined;
  return (
    `volume "${name}" exists on the node and is used as it is, although it differs in ${differences.join(', ')}; ` +
    'use another volume name, or remove the volume on the node'
  );
}

/** The engine lists a plugin with its tag. */
function withoutLatest(driver: string): string {
  return driver.replace(/:latest$/, '');
}
