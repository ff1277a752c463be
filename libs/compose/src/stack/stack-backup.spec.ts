import { validateServiceSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

const TOP = 'x-backup: { schedule: "@daily", time_zone: Asia/Tokyo, verify: "@weekly" }';
const STACK = {
  schedule: { cron: '@daily', timeZone: 'Asia/Tokyo' },
  verifySchedule: { cron: '@weekly', timeZone: 'Asia/Tokyo' },
  retention: { last: 3, hourly: 0, daily: 7, weekly: 4, monthly: 6, yearly: 0 },
};
const DB = 'db: { image: db, volumes: ["data:/data"] }';
const readTexts = (...texts) =>
  readStackFile(
    texts.map((text, at) => ({ name: `/${at}.yml`, bytes: Buffer.from(text) })),
    { stack: 'shop', environment: {}, readBytes: () => Buffer.from(TOP) },
  );
const textOf = (top, volume = '', services = DB) => `${top}
volumes: { data: { ${volume} }, files: {} }
services: { ${services}, web: { image: web, volumes: ["files:/files"] } }`;
const read = (...parts) => readTexts(textOf(...parts));
const specsOf = ({ services }) => services.map(({ spec }) => spec);
const policiesOf = (stack) => specsOf(stack).flatMap(({ backups }) => backups?.items ?? []);
const withoutPolicies = (stack) => specsOf(stack).map(({ backups: _, ...spec }) => spec);

describe('the top-level x-backup', () => {
  it.each([
    ['', DB],
    ['external: true', DB],
    ['', DB.replace('image', 'scale: 2, image')],
    ['name: "db-{{.Task.Slot}}"', DB.replace('image', 'scale: 2, image')],
  ])('covers the volume { %s } of %s, and changes nothing else', (volume, services) => {
    const stack = read(TOP, volume, services);
    expect(policiesOf(stack)).toMatchObject([
      { method: 'pause', stack: STACK },
      { volume: 'shop_files', stack: STACK },
    ]);
    expect(policiesOf(stack)[0]).not.toHaveProperty('schedule');
    expect(stack.warnings).toEqual([]);
    expect(withoutPolicies(stack)).toEqual(specsOf(read('', volume, services)));
    expect(specsOf(readTexts(JSON.stringify(stack.config)))).toEqual(specsOf(stack));
  });

  it("leaves a volume's own policy as it is", () => {
    const own = 'x-backup: { database: postgres, schedule: "@hourly", keep: { last: 1 } }';
    expect(policiesOf(read(TOP, own))[0]).toEqual({ ...policiesOf(read('', own))[0], stack: STACK });
  });

  it.each([
    ['x-pin: false', DB, 1],
    ['driver_opts: { type: nfs }', DB, 1],
    ['name: "db-{{.Node.ID}}"', DB, 1],
    ['', DB.replace('image', 'deploy: { mode: global }, image'), 1],
    ['', DB.replace('/data', '/data:ro'), 0],
    ['', 'db: { image: db }', 0],
  ])('leaves out the volume { %s } of %s, with %i warnings that false silences', (volume, services, count) => {
    const stack = read(TOP, volume, services);
    expect(policiesOf(stack)).toMatchObject([{ volume: 'shop_files' }]);
    expect([...stack.standing.values()]).toEqual(Array(count).fill(expect.stringMatching(/^volumes.data is left out/)));
    const silenced = read(TOP, `x-backup: false, ${volume}`, services);
    expect(silenced.warnings.filter((line) => !line.includes('No service uses it'))).toEqual([]);
    expect(specsOf(silenced).flatMap((spec) => validateServiceSpec(spec))).toEqual([]);
  });

  it('is stored beside an exclusion, which also works alone', () => {
    const stack = read(TOP, 'x-backup: false');
    expect(policiesOf(stack)[0]).toMatchObject({ volume: 'shop_data', excluded: true, stack: STACK });
    expect(specsOf(readTexts(JSON.stringify(stack.config)))).toEqual(specsOf(stack));
    expect(policiesOf(read('', 'x-backup: false'))).toEqual([{ ...policiesOf(stack)[0], stack: undefined }]);
  });

  it('is replaced or reset by a later file', () => {
    const after = (text) => policiesOf(readTexts(textOf(TOP, 'x-backup: false'), text));
    for (const tag of ['', '!override']) {
      expect(after(`x-backup: ${tag} {}`)[1].stack).toEqual({ retention: STACK.retention });
    }
    expect(after('x-backup: !reset null')).toMatchObject([{ excluded: true }]);
    expect(after('volumes: { data: { x-backup: !reset null } }')[0]).not.toHaveProperty('excluded');
  });

  it.each([
    [`${TOP}\nservices: { web: { image: web } }`, 'The stack has no pinned volume'],
    [textOf('include: [other.yml]'), 'ignored in an included file'],
  ])('says when it has no effect: %s', (text, warning) => {
    expect(readTexts(text).warnings).toEqual([expect.stringContaining(warning)]);
  });

  it.each([
    ['x-backup: { method: stop }', '', 'x-backup.method: it belongs on the volume'],
    ['x-backup: { database: postgres }', '', 'x-backup.database: it belongs on the volume'],
    ['x-backup: { shedule: x }', '', 'Did you mean "schedule"?'],
    ['x-backup: { schedule: nightly }', '', 'x-backup.schedule: invalid value "nightly"'],
    ['x-backup: { verify: "@daily", time_zone: Mars }', '', 'x-backup.time_zone: invalid value "Mars"'],
    ['x-backup: { keep: { daily: 0 } }', '', 'x-backup.keep: missing value'],
    ['x-backup: true', '', 'Expected a mapping'],
    ['', 'x-backup: true', 'Expected false, or a mapping'],
  ])('refuses %s %s', (top, volume, text) => {
    const { lines } = read(top, volume);
    expect(lines).toEqual([expect.stringContaining(text)]);
    expect(lines[0]).toMatch(top ? /^\/0.yml:1:/ : /^\/0.yml:2:/);
  });
});
