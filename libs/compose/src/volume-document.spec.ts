import { describe, expect, it } from 'vitest';
import { readServiceFiles } from './service-files.ts';

function read(...lines: readonly string[]) {
  return readServiceFiles([{ name: 'data.yaml', bytes: Buffer.from(['kind: Volume', ...lines, ''].join('\n')) }], {});
}

describe('a document of a volume', () => {
  it('needs no more than name and driver', () => {
    expect(read('name: data', 'driver: csi.test')).toMatchObject({
      services: [],
      volumes: [{ driver: 'csi.test', scope: 'single', sharing: 'none', availability: 'active', requiredBytes: 0 }],
    });
  });

  it('becomes a spec with all that is said', () => {
    const result = read(
      'name: data',
      'driver: csi.test',
      'driver_opts: { kind: ssd, copies: 2 }',
      'labels: { team: shop }',
      'group: fast',
      'type: block',
      'scope: multi',
      'sharing: onewriter',
      'availability: pause',
      'required_bytes: 1g',
      'limit_bytes: 2147483648',
      'topology_required: [{ region: r1, zone: 1 }, { zone: b }]',
      'topology_preferred: [{ zone: b }]',
      'secrets: { password: storage-password }',
    );
    expect(result).toMatchObject({
      volumes: [
        {
          annotations: { name: 'data', labels: { team: 'shop' } },
          group: 'fast',
          driver: 'csi.test',
          driverOptions: { kind: 'ssd', copies: '2' },
          access: 'block',
          scope: 'multi',
          sharing: 'onewriter',
          availability: 'pause',
          requiredBytes: 2 ** 30,
          limitBytes: 2 ** 31,
          requiredTopologies: [{ segments: { region: 'r1', zone: '1' } }, { segments: { zone: 'b' } }],
          preferredTopologies: [{ segments: { zone: 'b' } }],
          secrets: { items: { password: 'storage-password' } },
        },
      ],
    });
  });

  it.each([
    [['name: data'], '1:1: required key "driver" is missing'],
    [['name: data', 'driver: a b'], '3:9: driver: invalid value "a b". Expected the name of a CSI plugin'],
    [['name: a/b', 'driver: csi.test'], '2:7: name: invalid value "a/b". Expected 1 to 63 letters'],
    [
      ['name: data', 'driver: csi.test', 'sharing: some'],
      '4:10: sharing: invalid value "some". Expected none, readonly,',
    ],
    [
      ['name: data', 'driver: csi.test', 'required_bytes: big'],
      '4:17: required_bytes: invalid value "big". Expected a size',
    ],
    [
      ['name: data', 'driver: csi.test', 'required_bytes: 2g', 'limit_bytes: 1g'],
      '5:14: limit_bytes: invalid value "1073741824". Expected at least the required size of 2147483648 bytes',
    ],
    [
      ['name: data', 'driver: csi.test', 'topology_required: [{ zone: a }, {}]'],
      '4:34: topology_required[1]: missing value. Expected a topology such as zone=a',
    ],
    [
      ['name: data', 'driver: csi.test', '---', 'kind: Volume', 'name: Data', 'driver: csi.test'],
      '6:7: name: "Data" is already used by the volume at data.yaml:2:7',
    ],
  ])('says where it is wrong: %j', (lines, problem) => {
    const want = expect.stringContaining(`data.yaml:${problem}`) as unknown;
    expect(read(...lines)).toEqual({ kind: 'problems', lines: [want] });
  });
});
