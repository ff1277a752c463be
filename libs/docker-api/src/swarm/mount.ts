import type { Mount } from '@skep/contracts';
import {
  type Decoder,
  defined,
  flag,
  ignored,
  list,
  mapped,
  omitBlank,
  omitEmpty,
  refused,
  since,
  struct,
  text,
  textMap,
  texts,
  uint32,
  uint64,
  word,
} from './go-json.ts';

export const MOUNT: Decoder<Mount> = mapped(
  struct({
    Type: word('bind', 'volume', 'tmpfs', 'cluster'),
    Source: text,
    Target: text,
    ReadOnly: flag,
    // It has no effect on Linux.
    Consistency: text,
    BindOptions: struct({
      Propagation: word('rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'),
      NonRecursive: since(40, flag),
      CreateMountpoint: since(42, flag),
      ReadOnlyNonRecursive: ignored("the engine's default applies to submounts"),
      ReadOnlyForceRecursive: refused("the engine's default applies to submounts"),
    }),
    VolumeOptions: struct({
      NoCopy: flag,
      Labels: textMap,
      Subpath: since(45, text),
      DriverConfig: struct({ Name: text, Options: textMap }),
    }),
    TmpfsOptions: struct({ SizeBytes: uint64, Mode: uint32, Options: since(46, list(texts)) }),
    ImageOptions: refused('tasks cannot mount images'),
    ClusterOptions: struct({}),
  }),
  ({ BindOptions: bind, VolumeOptions: volume, TmpfsOptions: tmpfs, ...mount }) =>
    defined({
      type: mount.Type ?? 'bind',
      source: mount.Source,
      target: mount.Target,
      readOnly: mount.ReadOnly,
      propagation: bind.Propagation,
      nonRecursive: omitEmpty(bind.NonRecursive),
      createSource: omitEmpty(bind.CreateMountpoint),
      volume: omitBlank({
        noCopy: volume.NoCopy,
        labels: volume.Labels,
        driver: volume.DriverConfig.Name,
        driverOptions: volume.DriverConfig.Options,
        subpath: volume.Subpath,
      }),
      tmpfsSizeBytes: tmpfs.SizeBytes,
      tmpfsMode: omitEmpty(tmpfs.Mode),
      tmpfsOptions: omitEmpty(tmpfs.Options.map((option) => option.join('=')).join(',')),
    }),
);

export function formatMount(mount: Mount): object {
  const { volume } = mount;
  return {
    Type: mount.type,
    Source: omitEmpty(mount.source),
    Target: mount.target,
    ReadOnly: omitEmpty(mount.readOnly),
    BindOptions: omitBlank({
      Propagation: mount.propagation,
      NonRecursive: omitEmpty(mount.nonRecursive),
      CreateMountpoint: omitEmpty(mount.createSource),
    }),
    VolumeOptions: volume && {
      NoCopy: omitEmpty(volume.noCopy),
      Labels: omitEmpty(volume.labels),
      Subpath: omitEmpty(volume.subpath),
      DriverConfig: omitBlank({ Name: omitEmpty(volume.driver), Options: omitEmpty(volume.driverOptions) }),
    },
    TmpfsOptions: omitBlank({
      SizeBytes: omitEmpty(mount.tmpfsSizeBytes),
      Mode: mount.tmpfsMode,
      Options: mount.tmpfsOptions?.split(',').map((option) => option.split('=')),
    }),
  };
}
