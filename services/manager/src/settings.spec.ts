import { SettingsError } from '@skep/adapter-system';
import { describe, expect, it } from 'vitest';
import { parseSettings } from './settings.ts';

describe('settings of a manager', () => {
  it('come from arguments, else the environment, else defaults', () => {
    expect(
      parseSettings(['--state-dir', '/a', '--hostname', 'm1'], { SKEP_STATE_DIR: '/b', SKEP_LOG_LEVEL: 'warn' }),
    ).toEqual({
      stateDirectory: '/a',
      dockerApiSocketPath: '/run/skep/docker-api.sock',
      dockerApiAddress: '0.0.0.0:2376',
      dashboardAddress: '0.0.0.0:2378',
      socketPath: '/run/skep/manager.sock',
      metricsAddress: '0.0.0.0:9323',
      hostname: 'm1',
      logLevel: 'warn',
      snapshots: { snapshotEntries: 100_000, snapshotBytes: 67_108_864, keepOldSnapshots: 1 },
    });
  });

  it('say when snapshots are taken and how many are kept', () => {
    const environment = { SKEP_SNAPSHOT_BYTES: '1000000', SKEP_KEEP_OLD_SNAPSHOTS: '0' };
    expect(parseSettings(['--snapshot-entries', '5000'], environment)).toMatchObject({
      snapshots: { snapshotEntries: 5_000, snapshotBytes: 1_000_000, keepOldSnapshots: 0 },
    });
  });

  it.each([
    ['snapshot-entries', '0', /"0" for --snapshot-entries\. Expected a number of log entries, 100 to 9999999/],
    [
      'snapshot-bytes',
      '200000000',
      /"200000000" for --snapshot-bytes\. Expected a number of bytes, 100000 to 199999999/,
    ],
    ['snapshot-bytes', '64MiB', /"64MiB" for --snapshot-bytes/],
    ['keep-old-snapshots', '-1', /keep-old-snapshots/],
  ])('refuse --%s=%s and say what is wanted', (name, value, message) => {
    expect(() => parseSettings([`--${name}=${value}`], {})).toThrow(message);
  });

  it('are refused with every problem named', () => {
    const attempt = (): unknown => parseSettings(['--metrics-address', 'nowhere', '--log-level', 'loud'], {});
    expect(attempt).toThrow(SettingsError);
    expect(attempt).toThrow(/"nowhere".*host:port[\s\S]*"loud".*debug, info, warn or error/);
  });

  it('are refused when an option is unknown', () => {
    expect(() => parseSettings(['--nonsense'], {})).toThrow(/nonsense/);
  });

  it('give way to help', () => {
    expect(parseSettings(['--help'], {})).toBe('help');
  });
});
