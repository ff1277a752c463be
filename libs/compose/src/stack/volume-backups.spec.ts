import { STACK_LABEL, VOLUME_PIN_LABEL } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

const DB = 'db: { image: db, volumes: ["data:/data"] }';
const readText = (text) =>
  readStackFile([{ name: '/compose.yml', bytes: Buffer.from(text) }], {
    stack: 'shop',
    environment: {},
    readBytes: () => Buffer.alloc(0),
  });
const read = (volume, services = DB) => readText(`volumes:\n  data: { ${volume} }\nservices: { ${services} }\n`);
const specsOf = (stack) => stack.services.map(({ spec }) => spec);

describe('x-pin', () => {
  const labelsOf = (volume) => specsOf(read(volume))[0].task.container.mounts[0].volume?.labels;

  it('labels the mounts, and leaves an external volume outside the stack', () => {
    expect(labelsOf('x-pin: false')).toEqual({ [VOLUME_PIN_LABEL]: 'false', [STACK_LABEL]: 'shop' });
    expect(labelsOf('x-pin: true, external: true')).toEqual({ [VOLUME_PIN_LABEL]: 'true' });
    expect(labelsOf('external: true')).toBeUndefined();
  });
});

describe('x-backup', () => {
  it('changes nothing but the policies of the service that writes to the volume', () => {
    const services = `a: { image: a, volumes: ["data:/data:ro"] }, ${DB}`;
    const [reader, { backups, ...db }] = specsOf(
      read('x-backup: { schedule: "@daily", keep: { daily: 2 } }', services),
    );
    expect([reader, db]).toEqual(specsOf(read('', services)));
    expect(backups.items).toMatchObject([
      { volume: 'shop_data', method: 'pause', schedule: { cron: '@daily' }, retention: { last: 0, daily: 2 } },
    ]);
  });

  it('runs a string in a shell and a list as it is, also for a volume of each slot', () => {
    const stack = read(
      'name: "db-{{.Task.Slot}}", x-backup: { dump: "dump $$USER | gzip", restore: [load, a b] }',
      DB.replace('image', 'scale: 3, image'),
    );
    expect(specsOf(stack)[0].backups.items).toMatchObject([
      { method: 'dump', dumpCommand: ['/bin/sh', '-c', 'dump $USER | gzip'], restoreCommand: ['load', 'a b'] },
    ]);
    expect(stack.warnings).toEqual([]);
    expect(specsOf(readText(JSON.stringify(stack.config)))).toEqual(specsOf(stack));
  });

  it("stores a recipe's name, beside the user's own check", () => {
    const stack = read('x-backup: { database: mariadb, check: [probe] }');
    expect(specsOf(stack)[0].backups.items).toMatchObject([
      { method: 'dump', database: 'mariadb', dumpCommand: [], verification: { checkCommand: ['probe'] } },
    ]);
    expect(specsOf(readText(JSON.stringify(stack.config)))).toEqual(specsOf(stack));
  });

  it.each([
    ['', ['shop_web']],
    [`, ${DB}`, ['shop_db']],
  ])('gives the policy to replicas only if no single task writes there: %s', (more, names) => {
    const web = 'web: { image: web, scale: 2, volumes: ["data:/data"] }';
    const holders = specsOf(read('x-backup: { check: "true" }', web + more)).filter(({ backups }) => backups);
    expect(holders.map(({ annotations }) => annotations.name)).toEqual(names);
  });

  it('verifies in the time zone of the policy, also without a schedule of backups', () => {
    const stack = read('x-backup: { verify: "0 5 * * 0", time_zone: Asia/Tokyo, check: "test -s /data/rows" }');
    expect(specsOf(stack)[0].backups.items[0].verification).toEqual({
      schedule: { cron: '0 5 * * 0', timeZone: 'Asia/Tokyo' },
      checkCommand: ['/bin/sh', '-c', 'test -s /data/rows'],
    });
    expect(stack.warnings).toEqual([]);
    expect(specsOf(readText(JSON.stringify(stack.config)))).toEqual(specsOf(stack));
    expect(specsOf(read('x-backup: {}'))[0].backups.items[0]).not.toHaveProperty('verification');
  });

  it.each([
    ['x-backup: { verfy: x }', DB, 'Did you mean "verify"?'],
    ['x-backup: { verify: weekly }', DB, 'x-backup.verify: invalid value "weekly"'],
    ['x-backup: { verify: true }', DB, 'a cron expression'],
    ['x-backup: { verify: "@daily", time_zone: Mars }', DB, 'x-backup.time_zone: invalid value "Mars"'],
    ['x-backup: { check: " " }', DB, 'x-backup.check: missing value'],
    ['x-backup: { check: c }', `${DB}, ${DB.replace('db', 'two')}`, 'x-backup.check: several services could run it'],
    ['x-backup: { shedule: x }', DB, 'Did you mean "schedule"?'],
    ['x-backup: { schedule: nightly }', DB, 'x-backup.schedule: invalid value "nightly"'],
    ['x-backup: { schedule: "@daily", time_zone: Mars }', DB, 'x-backup.time_zone: invalid value "Mars"'],
    ['x-backup: { keep: { daily: 0 } }', DB, 'x-backup.keep: missing value'],
    ['x-backup: { database: postgresql }', DB, 'postgres, mariadb'],
    ['x-backup: { database: postgres, dump: d }', DB, 'either this, or your own dump and restore'],
    ['x-backup: { database: mysql }', `${DB}, ${DB.replace('db', 'two')}`, 'x-backup.database: several services'],
    [
      'x-backup: { database: mysql }',
      DB.replace('image', 'environment: [MYSQL_RANDOM_ROOT_PASSWORD=1], image'),
      'cannot log in with a random',
    ],
    ['x-backup: { method: dump }', DB, 'x-backup.dump: missing value'],
    ['x-backup: { service: web }', DB, 'Expected a service that mounts the volume: db'],
    ['x-backup: { dump: d }', `${DB}, ${DB.replace('db', 'two')}`, 'Set service to one of db, two'],
    ['x-backup: {}', 'db: { image: db }', 'no service mounts the volume'],
    ['x-backup: {}, x-pin: false', DB, 'is not pinned'],
    ['x-backup: {}', DB.replace('image', 'deploy: { mode: global }, image'), 'is not pinned'],
  ])('refuses %s with %s', (volume, services, text) => {
    const { lines } = read(volume, services);
    expect(lines).toEqual([expect.stringContaining(text)]);
    expect(lines[0]).toMatch(/^\/compose.yml:2:\d+: /);
  });
});
