import { formatDuration, formatCompactBytes } from '@skep/objects';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nearestWord } from '../nearest-word.ts';
import { parseHost, parseUlimit, resolveEnv } from './container-value.ts';
import { parseDuration } from './duration.ts';
import { parseFileReference } from './file-reference.ts';
import { parseMount, parseShortMount, parseTmpfs } from './mount.ts';
import { parseNetwork } from './network-attachment.ts';
import type { Parsed } from './parsed.ts';
import { parsePorts } from './port.ts';
import { parseShellWords } from './shell-words.ts';
import { parseBytes, parseCpus } from './size.ts';

/** The value; undefined for what is not understood. */
function valueOf<T>(parsed: Parsed<T>): T | undefined {
  return parsed.kind === 'value' ? parsed.value : undefined;
}

describe('durations', () => {
  it.each([
    ['0', 0],
    ['10s', 10_000],
    ['1m30s', 90_000],
    ['1.5s', 1_500],
    ['2h', 7_200_000],
    ['500ms', 500],
    ['10', undefined],
    ['-1s', undefined],
    ['1d', undefined],
    ['10µs', undefined],
    ['', undefined],
  ])('%j is %j ms', (text, durationMs) => {
    expect(valueOf(parseDuration(text))).toBe(durationMs);
  });

  it('are read back as they are written', () => {
    fc.assert(
      fc.property(fc.nat(10 ** 10), (durationMs) => {
        expect(valueOf(parseDuration(formatDuration(durationMs)))).toBe(durationMs);
      }),
    );
  });
});

describe('sizes', () => {
  it.each([
    ['0', 0],
    ['1024', 1024],
    ['64k', 65_536],
    ['512M', 536_870_912],
    ['1.5g', 1_610_612_736],
    ['10MB', 10_485_760],
    ['10MiB', 10_485_760],
    ['100b', 100],
    ['-1', undefined],
    ['10x', undefined],
    ['', undefined],
  ])('%j is %j bytes', (text, bytes) => {
    expect(valueOf(parseBytes(text))).toBe(bytes);
  });

  it.each([
    ['0.5', 500_000_000],
    ['2', 2_000_000_000],
    ['.25', 250_000_000],
    ['0.1', 100_000_000],
    ['1.0000000001', undefined],
    ['.', undefined],
    ['', undefined],
    ['-1', undefined],
  ])('%j is %j billionths of a core', (text, nanoCpus) => {
    expect(valueOf(parseCpus(text))).toBe(nanoCpus);
  });

  it('are shown in the largest unit that fits', () => {
    expect([0, 1023, 1024, 256 * 1024 ** 2, 1.5 * 1024 ** 3].map(formatCompactBytes)).toEqual([
      '0B',
      '1023B',
      '1KiB',
      '256MiB',
      '1.5GiB',
    ]);
  });
});

describe('ports', () => {
  const port = (publishedPort: number, targetPort: number, protocol = 'tcp', publishMode = 'ingress') => ({
    name: '',
    protocol,
    targetPort,
    publishedPort,
    publishMode,
  });

  it.each([
    ['80', [port(0, 80)]],
    ['8080:80', [port(8080, 80)]],
    ['53:53/udp', [port(53, 53, 'udp')]],
    ['8000-8001:80-81', [port(8000, 80), port(8001, 81)]],
    ['published=8080,target=80', [port(8080, 80)]],
    ['target=80,mode=host,protocol=udp,published=1', [port(1, 80, 'udp', 'host')]],
    ['127.0.0.1:8080:80', [{ ...port(8080, 80), hostAddress: '127.0.0.1' }]],
    ['0.0.0.0:8080:80', [port(8080, 80)]],
    ['[fd00::5]:8080:80', [{ ...port(8080, 80), hostAddress: 'fd00::5' }]],
    ['published=8080,target=80,address=fd00::5', [{ ...port(8080, 80), hostAddress: 'fd00::5' }]],
    ['published=8080,target=80,interface=eth1', [{ ...port(8080, 80), hostInterface: 'eth1' }]],
    ['published=8080,target=80,address=10.0.0.5', [{ ...port(8080, 80), hostAddress: '10.0.0.5' }]],
    ['target=80,published=81,proxy-protocol=v2', [{ ...port(81, 80), proxyProtocol: 'v2' }]],
    ['0:80', undefined],
    ['80:', undefined],
    ['65536', undefined],
    ['80/icmp', undefined],
    ['8000-8002:80-81', undefined],
    ['127.0.0.1:80', undefined],
    ['target=80,proxy-protocol=v3', undefined],
    ['target=80,address=', undefined],
    ['published=8080', undefined],
    ['target=80,colour=red', undefined],
  ])('%j', (text, ports) => {
    expect(valueOf(parsePorts(text))).toEqual(ports);
  });
});

describe('mounts', () => {
  const none = { source: '', readOnly: false, tmpfsSizeBytes: 0 };

  it.each([
    ['type=bind,source=/a,target=/b,readonly', { ...none, type: 'bind', source: '/a', target: '/b', readOnly: true }],
    ['src=data,dst=/data', { ...none, type: 'volume', source: 'data', target: '/data' }],
    ['type=tmpfs,target=/run,tmpfs-size=1m', { ...none, type: 'tmpfs', target: '/run', tmpfsSizeBytes: 1_048_576 }],
    ['type=bind,source=/a,target=/b,ro=false', { ...none, type: 'bind', source: '/a', target: '/b' }],
    [
      'type=bind,source=/a,target=/b,bind-propagation=rslave,bind-recursive=disabled,bind-create-src',
      {
        ...none,
        type: 'bind',
        source: '/a',
        target: '/b',
        propagation: 'rslave',
        nonRecursive: true,
        createSource: true,
      },
    ],
    [
      'src=v,dst=/v,volume-nocopy,volume-driver=nfs,volume-opt=o=addr=1,volume-label=a=b,volume-subpath=x',
      {
        ...none,
        type: 'volume',
        source: 'v',
        target: '/v',
        volume: { noCopy: true, driver: 'nfs', driverOptions: { o: 'addr=1' }, labels: { a: 'b' }, subpath: 'x' },
      },
    ],
    ['type=tmpfs,target=/t,tmpfs-mode=1770', { ...none, type: 'tmpfs', target: '/t', tmpfsMode: 0o1770 }],
    ['type=tmpfs,target=/t,tmpfs-mode=9', undefined],
    [
      'type=tmpfs,target=/t,tmpfs-opt=exec,tmpfs-opt=uid=7',
      { ...none, type: 'tmpfs', target: '/t', tmpfsOptions: 'exec,uid=7' },
    ],
    ['type=bind,source=/a,target=/b,bind-propagation=up', undefined],
    ['type=bind,source=/a', undefined],
    ['type=nfs,target=/a', undefined],
    ['target=/a,colour=red', undefined],
  ])('long: %j', (text, mount) => {
    expect(valueOf(parseMount(text))).toEqual(mount);
  });

  it.each([
    ['/a:/b:ro', { ...none, type: 'bind', source: '/a', target: '/b', readOnly: true }],
    ['data:/data', { ...none, type: 'volume', source: 'data', target: '/data' }],
    ['/data', { ...none, type: 'volume', target: '/data' }],
    ['/a:/b:ro,rshared', { ...none, type: 'bind', source: '/a', target: '/b', readOnly: true, propagation: 'rshared' }],
    ['/a:/b:up', undefined],
    ['./a:/b', undefined],
    ['a:b', undefined],
    ['/a:/b:/c', undefined],
  ])('short: %j', (text, mount) => {
    expect(valueOf(parseShortMount(text))).toEqual(mount);
  });

  it.each([
    ['/run', { ...none, type: 'tmpfs', target: '/run' }],
    [
      '/run:rw,size=64m,mode=1770,exec,uid=5',
      {
        ...none,
        type: 'tmpfs',
        target: '/run',
        tmpfsSizeBytes: 2 ** 26,
        tmpfsMode: 0o1770,
        tmpfsOptions: 'exec,uid=5',
      },
    ],
    ['/run:size=big', undefined],
    ['run', undefined],
  ])('of tmpfs: %j', (text, mount) => {
    expect(valueOf(parseTmpfs(text))).toEqual(mount);
  });
});

describe('shell words', () => {
  it.each([
    ['a  b', ['a', 'b']],
    [`sh -c 'echo "x y"'`, ['sh', '-c', 'echo "x y"']],
    ['a\\ b "c \\"d\\" \\n"', ['a b', 'c "d" \\n']],
    [`''`, ['']],
    ['', []],
    [`'open`, undefined],
  ])('%j', (text, words) => {
    expect(valueOf(parseShellWords(text))).toEqual(words);
  });
});

describe('other values', () => {
  it('hosts are turned round', () => {
    expect(valueOf(parseHost('db:10.0.0.9'))).toBe('10.0.0.9 db');
    expect(valueOf(parseHost('db:fe80::1'))).toBe('fe80::1 db');
    expect(valueOf(parseHost('db'))).toBeUndefined();
  });

  it('one number is both limits', () => {
    expect(valueOf(parseUlimit('nofile=1024'))).toEqual({ name: 'nofile', soft: 1024, hard: 1024 });
    expect(valueOf(parseUlimit('nofile=1024:-1'))).toEqual({ name: 'nofile', soft: 1024, hard: -1 });
    expect(valueOf(parseUlimit('nofile'))).toBeUndefined();
  });

  it('a variable without a value is inherited, or refused when it is not set', () => {
    expect(valueOf(resolveEnv('A=', {}))).toBe('A=');
    expect(valueOf(resolveEnv('A', { A: 'x' }))).toBe('A=x');
    expect(valueOf(resolveEnv('A', {}))).toBeUndefined();
  });

  it('networks may have aliases', () => {
    expect(valueOf(parseNetwork('front'))).toEqual({ target: 'front', aliases: [] });
    expect(valueOf(parseNetwork('name=front,alias=a,alias=b'))).toEqual({ target: 'front', aliases: ['a', 'b'] });
    expect(valueOf(parseNetwork('alias=a'))).toBeUndefined();
  });

  it('secrets and configs, by name or with where they are to be', () => {
    const plain = { source: 'a', name: '', target: '', uid: 0, gid: 0 };
    expect(valueOf(parseFileReference('a'))).toEqual(plain);
    expect(valueOf(parseFileReference('source=a,target=/b,uid=5,gid=6,mode=0440'))).toEqual({
      ...plain,
      target: '/b',
      uid: 5,
      gid: 6,
      mode: 0o440,
    });
    for (const text of ['', 'target=/b', 'source=a,mode=9', 'source=a,uid=bob', 'source=a,colour=red', 'source=a,x']) {
      expect(valueOf(parseFileReference(text)), text).toBeUndefined();
    }
  });

  it('a slip finds its word, and something else finds none', () => {
    expect(nearestWord('replcas', ['mode', 'replicas'])).toBe('replicas');
    expect(nearestWord('prots', ['image', 'ports'])).toBe('ports');
    expect(nearestWord('services', ['mode', 'replicas'])).toBeUndefined();
  });
});
