import { describe, expect, it } from 'vitest';
import { hasRootBelow, isAlive, parseMounts, parseProcessStat, readProcess } from './process-table.ts';

describe('/proc/PID/stat', () => {
  it('is read from the last parenthesis on, since a name may hold spaces and parentheses', () => {
    const text = '4711 (tmux: (a) b) S 12 4711 4711 0 -1 4194560 1 0 0 0 0 0 0 0 20 0 1 0 8888 1000 10 184 1 1 0';
    expect(parseProcessStat(text)).toEqual({ pid: 4711, state: 'S', parentPid: 12, startTicks: 8888 });
  });

  it.each(['', 'no parenthesis', '12 (short) S'])('is no process when it is "%s"', (text) => {
    expect(parseProcessStat(text)).toBeUndefined();
  });

  it('knows this process, and does not mistake a recycled number for it', { tags: 'linux' }, () => {
    const self = readProcess(process.pid);
    expect(self?.pid).toBe(process.pid);
    expect(isAlive({ pid: process.pid, startTicks: self?.startTicks ?? -1 })).toBe(true);
    expect(isAlive({ pid: process.pid, startTicks: (self?.startTicks ?? 0) + 1 })).toBe(false);
  });
});

const DATA = '/var/lib/skep-lab/it/w1';
const OVERLAY_ROOT =
  '76 50 0:39 / / rw,relatime master:4 - overlay overlay ' +
  `rw,lowerdir=${DATA}/engine/l/A,upperdir=${DATA}/engine/b/diff,workdir=${DATA}/engine/b/work`;
const HOST_VIEW = `27 1 254:0 / / rw shared:1 - ext4 /dev/vda rw
48 27 0:39 / ${DATA}/engine/overlay2/b/merged rw shared:4 - overlay overlay rw,upperdir=${DATA}/engine/b/diff
96 27 0:4 net:[4026532253] /run/skep-lab/it/w1/exec/netns/c623 rw - nsfs nsfs rw`;

describe('mounts', () => {
  it('are read with optional fields and escaped spaces', () => {
    const text = '27 1 254:0 /a /mnt/with\\040space rw shared:1 master:2 - ext4 /dev/vda rw,relatime\n';
    expect(parseMounts(text)).toEqual([
      { root: '/a', mountPoint: '/mnt/with space', fileSystem: 'ext4', superOptions: 'rw,relatime' },
    ]);
  });

  const cases = [
    { name: 'a container on overlay layers of the lab', text: OVERLAY_ROOT, want: true },
    {
      name: 'a container on a plain copy (vfs)',
      text: `1 0 254:0 ${DATA}/engine/vfs/dir/x / rw - ext4 /dev/vda rw`,
      want: true,
    },
    { name: 'a process of the machine, which sees the mounts of the lab', text: HOST_VIEW, want: false },
    { name: 'a container of another lab', text: OVERLAY_ROOT.replaceAll('/it/', '/it-2/'), want: false },
    { name: 'a kernel thread, which has none', text: '', want: false },
  ];
  it.each(cases)('tell whether a process is in the lab: $name', ({ text, want }) => {
    expect(hasRootBelow(parseMounts(text), ['/run/skep-lab/it', '/var/lib/skep-lab/it'])).toBe(want);
  });
});
