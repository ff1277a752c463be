import { SettingsError } from '@skep/adapter-system';
import { describe, expect, it } from 'vitest';
import { parseSettings, WORKER_HELP } from './settings.ts';

describe("a worker's settings", () => {
  it('have defaults', () => {
    expect(parseSettings([], {})).toEqual({
      stateDirectory: '/var/lib/skep',
      socketPath: '/run/skep/worker.sock',
      dockerSocketPath: '/var/run/docker.sock',
      csiDirectory: '/run/skep/csi',
      managerSocketPath: '/run/skep/manager.sock',
      secretsDirectory: '/run/skep/secrets',
      logDirectory: '',
      managerProcess: '',
      advertiseAddress: '',
      metricsAddress: '0.0.0.0:9324',
      hostname: '',
      genericResources: [],
      accelerates: false,
      logLevel: 'info',
    });
  });

  it('come from arguments before the environment', () => {
    const environment = { SKEP_STATE_DIR: '/env', SKEP_HOSTNAME: 'w1' };
    expect(parseSettings(['--state-dir', '/arg'], environment)).toMatchObject({
      stateDirectory: '/arg',
      hostname: 'w1',
    });
  });

  it('count generic resources, by their names where they have any', () => {
    expect(parseSettings(['--generic-resources', 'gpu=a,ssd=3,gpu=b'], {})).toMatchObject({
      genericResources: [
        { kind: 'gpu', count: 2, values: ['a', 'b'] },
        { kind: 'ssd', count: 3, values: [] },
      ],
    });
    expect(() => parseSettings(['--generic-resources', 'gpu'], {})).toThrow(
      /Expected a comma-separated list of KIND=COUNT or KIND=NAME/,
    );
  });

  it('name what starts the manager process: a unit or a program', () => {
    for (const managerProcess of ['systemd:skep-manager.service', 'command:/usr/local/bin/manager']) {
      expect(parseSettings(['--manager-process', managerProcess], {})).toMatchObject({ managerProcess });
    }
    expect(() => parseSettings(['--manager-process', 'docker start manager'], {})).toThrow(/Expected systemd:UNIT or/);
  });

  it('are refused with every problem at once', () => {
    const act = () => parseSettings(['--socket', 'here', '--advertise-address', 'host', '--log-level', 'loud'], {});
    expect(act).toThrow(SettingsError);
    expect(act).toThrow(
      [
        'Invalid value "here" for --socket. Expected an absolute path.',
        'Invalid value "host" for --advertise-address. Expected an IPv4 address.',
        'Invalid value "loud" for --log-level. Expected debug, info, warn or error.',
      ].join('\n'),
    );
  });

  it('are refused when an option is unknown', () => {
    expect(() => parseSettings(['--sokcet', '/x'], {})).toThrow(/--sokcet/);
  });

  it('give way to help, which names every option', () => {
    expect(parseSettings(['--help'], {})).toBe('help');
    for (const name of ['state-dir', 'socket', 'docker-socket', 'secrets-dir', 'manager-process', 'hostname']) {
      expect(WORKER_HELP).toContain(`--${name} `);
    }
  });
});
