import { normaliseServiceSpec, validateServiceSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { BodyFields } from '../containers/body-fields.ts';
import { parseExactJson } from '../wide-integer.ts';
import { NetworkIndex } from './network.ts';
import { formatServiceSpec, parseServiceSpec, parseServiceUpdate } from './service-spec.ts';

const networks = new NetworkIndex([]);
const body = (task, container = '') =>
  parseExactJson(`{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web:1"${container}}${task}}}`);
const created = (task, container) => normaliseServiceSpec(parseServiceSpec(body(task, container)).value);
const shown = (spec) => JSON.stringify(formatServiceSpec(spec, networks));
const updated = (spec, text) => parseServiceUpdate(parseExactJson(text), spec, { networks, apiMinor: 55 }).value;

describe("a service's integers", () => {
  it.each([
    ['"ForceUpdate":17983234712345679', ',%', ''],
    ['"ForceUpdate":18446744073709551615', ',%', ''],
    ['"MemoryBytes":9223372036854775807', ',"Resources":{"Limits":{%}}', ''],
    ['"MaxAttempts":4294967296', ',"RestartPolicy":{%}', ''],
    ['"Delay":5', ',"RestartPolicy":{%}', ''],
    ['"StopGracePeriod":9223372036854775807', '', ',%'],
    ['"Hard":9223372036854775807', '', ',"Ulimits":[{"Name":"core"},{"Name":"memlock",%}]'],
  ])('come back as they were given: %s', (field, task, container) => {
    const spec = created(task.replace('%', field), container.replace('%', field));
    expect(validateServiceSpec(spec)).toEqual([]);
    expect(shown(spec)).toMatch(new RegExp(`${field}[,}]`));
    expect(shown(spec)).toContain('"Labels":{}');
    expect(updated(spec, shown(spec))).toEqual(spec);
  });

  it('replace the tasks when a large ForceUpdate changes by 1, and leave no label when it is small again', () => {
    const spec = created(',"ForceUpdate":17983234712345679');
    const next = updated(spec, shown(spec).replace('17983234712345679', '17983234712345680'));
    expect(next.task.forceUpdate).not.toBe(spec.task.forceUpdate);
    expect(shown(next)).toContain('"ForceUpdate":17983234712345680');
    expect(updated(spec, shown(spec).replace('17983234712345679', '1')).annotations.labels).toEqual({});
  });

  it('follow a change by another client', () => {
    const spec = created(',"ForceUpdate":17983234712345679');
    expect(shown({ ...spec, task: { ...spec.task, forceUpdate: 7 } })).toContain('"ForceUpdate":7,');
  });

  it.each(['18446744073709551616', '-1', '1.5'])('do not include %s', (given) => {
    expect(() => created(`,"ForceUpdate":${given}`)).toThrow('a whole number from 0 to 18446744073709551615');
  });
});

it("passes a container's integers on unchanged, and counts with the nearest safe one", () => {
  const text = '{"Memory":9223372036854775807,"List":[-9007199254740993,1.5],"Text":":12345678901234567,"}';
  expect(JSON.stringify(parseExactJson(text))).toBe(text);
  expect(new BodyFields(parseExactJson(text)).integer('Memory')).toBe(Number.MAX_SAFE_INTEGER);
});
