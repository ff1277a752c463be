import { aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { redactService, redactTask } from './redaction.ts';

describe('a hidden value that is an ordinary word', () => {
  const serviceWith = (env, rest) =>
    aService({
      spec: { annotations: { name: 'notes_db' }, task: { container: { image: 'postgres:15', env } }, ...rest },
    });
  const shown = (value, error) => {
    const service = serviceWith([`PASSWORD=${value}`]);
    const task = redactTask({ ...aTask(), serviceName: 'notes_db', spec: service.spec.task, status: { error } });
    expect(redactService(service).redact(error)).toBe(task.status.error);
    return task.status.error;
  };

  it.each([
    ['health', 'task: unhealthy container'],
    ['exit', 'The task exited with 4'],
    ['postgres', 'No such image: postgres:15'],
    ['notes', 'waiting for "notes_cache"'],
    ['cache', 'waiting for notes_cache'],
  ])('%j leaves no gap in %j', (value, message) => {
    expect(shown(value, message)).toBe(message);
  });

  it.each(['password', 'failed', 'user', 'postgres'])(
    '%j cannot be told from the other words of its clause',
    (value) => {
      const message = 'task: unhealthy container: password authentication failed for user "postgres". Try again.';
      expect(shown(value, message)).toBe('task: unhealthy container: <redacted>');
    },
  );

  it.each([
    'swordfish',
    'mysql -pswordfish',
    'a:swordfish@db',
    'notes_user:swordfish@db',
    'notes_db/swordfish',
    'KEY_swordfish7',
    'a\\nswordfish',
    'a%3Aswordfish',
    '\x1b[31mswordfish',
  ])('is hidden in %j', (quote) => {
    expect(shown('swordfish', `failed: ${quote}`)).toBe('failed: <redacted>');
  });

  it('is hidden in a dump command only if it is a password', () => {
    const dumpCommand = ['sh', '-c', 'dump data --password swordfish --token=t0ken; exit 4'];
    const { redact } = redactService(serviceWith([], { backups: { items: [{ dumpCommand }] } }));
    expect(['The dump of the data failed', 'bad t0ken', 'bad: swordfish'].map(redact)).toEqual([
      'The dump of the data failed',
      'bad <redacted>',
      'bad: <redacted>',
    ]);
  });
});
