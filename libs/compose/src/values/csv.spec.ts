import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseCsvFields } from './csv.ts';
import { parseGpus } from './device.ts';
import { parseFileReference } from './file-reference.ts';
import { parseMount } from './mount.ts';
import { parseNetwork } from './network-attachment.ts';
import { parsePortPatterns } from './port.ts';

describe('CSV fields', () => {
  it.each([
    ['a,,b,', ['a', '', 'b', '']],
    ['a=1,"b=2,3"', ['a=1', 'b=2,3']],
    ['"say ""hi""",x', ['say "hi"', 'x']],
    ['label="x"', ['label="x"']],
  ])('%s', (text, fields) => {
    expect(parseCsvFields(text)).toEqual({ kind: 'value', value: fields });
  });

  it.each(['"a', 'a,"b"c', '"a""'])('refuses %s', (text) => {
    expect(parseCsvFields(text).expected).toContain('quotes around a whole field');
  });

  it('reads back any quoted fields', () => {
    fc.assert(
      fc.property(fc.array(fc.string(), { minLength: 1 }), (fields) => {
        expect(parseCsvFields(fields.map((one) => `"${one.replaceAll('"', '""')}"`).join(',')).value).toEqual(fields);
      }),
    );
  });

  it('are read by every flag that Docker reads as CSV', () => {
    const nfs = parseMount('src=www,dst=/w,volume-opt=type=nfs,"volume-opt=o=addr=10.0.0.9,rw"');
    expect(nfs.value.volume.driverOptions).toEqual({ type: 'nfs', o: 'addr=10.0.0.9,rw' });
    expect(parseFileReference('source=key,"target=/a,b"').value.target).toBe('/a,b');
    expect(parseNetwork('"name=back",alias=db').value).toEqual({ target: 'back', aliases: ['db'] });
    expect(parsePortPatterns('target=80,"protocol=udp","mode=host"').value).toEqual([
      { targetPort: 80, protocol: 'udp', publishMode: 'host' },
    ]);
    expect(parseGpus('"device=0,2",driver=nvidia').value).toMatchObject({ deviceIds: ['0', '2'], driver: 'nvidia' });
  });
});

describe('volume-pin', () => {
  it.each([
    ['volume-pin', 'true'],
    ['volume-pin=1', 'true'],
    ['volume-pin=false', 'false'],
    ['volume-pin=maybe', undefined],
  ])('%s sets the label to %s', (field, label) => {
    expect(parseMount(`src=data,dst=/d,${field}`).value?.volume.labels['com.skep.pin']).toBe(label);
  });
});
