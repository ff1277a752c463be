import type { DocumentPath } from '../document-path.ts';
import { MOUNT_PROPAGATIONS } from '../values/mount.ts';
import { present, problem } from '../values/parsed.ts';
import type { MountDocument } from './stack-document.ts';
import type { Report } from './stack-report.ts';

const SHORT_FORM = '[SOURCE:]/TARGET[:OPTIONS]';

/** Long forms with absolute bind sources. */
export function normaliseMounts(
  given: readonly (MountDocument | string)[],
  resolve: (source: string) => string,
  report: Report,
): readonly MountDocument[] {
  return report.flatMap(['volumes'], given, (item, at) => {
    const mount = typeof item === 'string' ? fromShort(item, at, report) : item;
    if (mount === undefined) return [];
    const { type, source = '' } = mount;
    // A template placeholder at the start can stand for an absolute path.
    const isRelative = type === 'bind' && source !== '' && !/^(\/|\{\{)/.test(source);
    return [isRelative ? { ...mount, source: resolve(source) } : mount];
  });
}

function fromShort(text: string, at: DocumentPath, report: Report): MountDocument | undefined {
  const parts = text.trim().split(':');
  const options = parts.length > 1 && parts.at(-1)?.startsWith('/') === false ? (parts.pop() ?? '') : '';
  const target = parts.pop() ?? '';
  const [source, ...extra] = parts;
  if (/^[a-z]:\\/i.test(text)) return report.accept(at, text, problem('a Linux path, because nodes run Linux'));
  // Without a source, "/a:b" is more likely a relative target than an anonymous volume with an option.
  const isAmbiguous = source === undefined && !['', 'ro', 'rw', 'nocopy', 'z', 'Z'].includes(options);
  if (extra.length > 0 || source === '' || !target.startsWith('/') || isAmbiguous) {
    return report.accept(at, text, problem(SHORT_FORM));
  }
  const type = /^[/.~]/.test(source ?? '') ? 'bind' : 'volume';
  let mount: MountDocument = { type, ...present('source', source), target };
  for (const option of options.split(',').filter((word) => word !== '')) {
    const changed = withOption(mount, option.trim(), (reason) => {
      report.warn(at, `has the option "${option}", which is ignored. ${reason}.`);
    });
    if (changed === undefined) {
      return report.accept(at, text, problem(`${SHORT_FORM}, with options such as ro, nocopy or rshared`));
    }
    mount = changed;
  }
  return mount;
}

/** Undefined for an unknown option, which could be a misspelled "ro". */
function withOption(mount: MountDocument, option: string, ignore: (reason: string) => void): MountDocument | undefined {
  const isBind = mount.type === 'bind';
  const propagation = MOUNT_PROPAGATIONS.find((known) => known === option);
  if (option === 'ro') return { ...mount, read_only: true };
  if (option === 'rw') return mount.read_only === true ? { ...mount, read_only: false } : mount;
  if (option === 'nocopy' && !isBind) return { ...mount, volume: { nocopy: true } };
  if (propagation !== undefined && isBind) return { ...mount, bind: { ...mount.bind, propagation } };
  if (option === 'z' || option === 'Z') {
    ignore('Nodes do not relabel files. Set the SELinux label on each node');
    return isBind ? { ...mount, bind: { ...mount.bind, selinux: option } } : mount;
  }
  // These only tune the file sharing of Docker Desktop.
  if (['cached', 'delegated', 'consistent'].includes(option)) return mount;
  if (option === 'nocopy' || propagation !== undefined) ignore(`It does not apply to a ${mount.type} mount`);
  else return undefined;
  return mount;
}
