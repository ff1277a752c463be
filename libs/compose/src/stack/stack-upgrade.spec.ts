import { UPGRADE_LABELS } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { readStackFile } from './stack-file.ts';

const read = (text) =>
  readStackFile([{ name: '/compose.yml', bytes: Buffer.from(text) }], {
    stack: 'shop',
    environment: {},
    readBytes: () => Buffer.alloc(0),
  });
const policiesOf = ({ services }) =>
  services.map(({ spec }) =>
    Object.fromEntries(Object.entries(spec.annotations.labels).filter(([key]) => key.startsWith('com.skep.upgrade'))),
  );

describe('x-upgrade', () => {
  it('gives each service the schedule, leaves one out, and survives "stack config"', () => {
    const stack = read(`x-upgrade: { schedule: "0 4 * * 0", time_zone: Asia/Tokyo, restore_on_failure: true }
services: { a: { image: a }, b: { image: b, x-upgrade: false } }`);
    expect(policiesOf(stack)).toMatchObject([
      {
        [UPGRADE_LABELS.cron]: '0 4 * * 0',
        [UPGRADE_LABELS.timeZone]: 'Asia/Tokyo',
        [UPGRADE_LABELS.restoresOnFailure]: 'true',
      },
      { 'com.skep.upgrade': 'false' },
    ]);
    expect(policiesOf(read(JSON.stringify(stack.config)))).toEqual(policiesOf(stack));
    expect(policiesOf(read('services: { a: { image: a } }'))).toEqual([{}]);
  });

  it.each([
    ['x-upgrade: { schedule: "sundays" }', '', /x-upgrade\.schedule/],
    ['x-upgrade: { schedule: "@daily", time_zone: Mars }', '', /x-upgrade\.time_zone/],
    ['x-upgrade: { restore_on_failure: true }', '', /schedule/],
    ['x-upgrade: { schedule: "@daily", restore: true }', '', /restore/],
    ['', 'x-upgrade: { schedule: "@daily" }', /Expected true or false/],
  ])('refuses %s %s', (top, own, place) => {
    expect(read(`${top}\nservices: { a: { image: a, ${own} } }`).lines).toEqual([expect.stringMatching(place)]);
  });
});

describe('x-release', () => {
  const waysOf = (top) =>
    read(`${top}\nservices: { a: { image: a }, b: { image: b } }`).services.map(
      ({ spec }) => spec.annotations.labels[UPGRADE_LABELS.onFailure],
    );

  it('gives each service the way back, and survives "stack config"', () => {
    const stack = read('x-release: { on_failure: restore }\nservices: { a: { image: a } }');
    expect(read(JSON.stringify(stack.config)).services[0].spec).toEqual(stack.services[0].spec);
    expect(waysOf('x-release: { on_failure: rollback }')).toEqual(['rollback', 'rollback']);
  });

  it.each(['x-release: &version "1.4"', 'x-release: &release { image: app }'])('takes %s for a template', (top) => {
    expect(waysOf(top)).toEqual([undefined, undefined]);
  });

  it.each([
    ['{ on_failure: continue }', /x-release\.on_failure.*rollback.*restore/],
    ['{ on_failure: rollback, backup: true }', /backup/],
    ['rollback', /on_failure: rollback/],
  ])('refuses %s', (value, place) => {
    expect(read(`x-release: ${value}\nservices: { a: { image: a } }`).lines).toEqual([expect.stringMatching(place)]);
  });
});
