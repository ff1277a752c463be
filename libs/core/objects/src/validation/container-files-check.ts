import type { ContainerSpec } from '@skep/contracts';
import { containerPath, type FileKind } from '../services/container-files.ts';
import type { ProblemList } from './spec-problem.ts';

const FILE_MODE_MAX = 0o777;
/** The kernel's largest but one; the largest means "no change". */
const OWNER_MAX = 0xffff_fffe;

/** Everything that is wrong with a container's secrets and configs, whether or not there are such. */
export function checkContainerFiles(list: ProblemList, path: string, container: ContainerSpec): void {
  const taken = new Set(container.mounts.map(({ target }) => target.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '')));
  const files: string[] = [];
  for (const kind of ['secret', 'config'] as const satisfies readonly FileKind[]) {
    container.files?.[`${kind}s`].forEach((reference, index) => {
      const at = `${path}.files.${kind}s[${index}]`;
      const { source, uid, gid, mode } = reference;
      list.check(source !== '', `${at}.source`, source, `a ${kind} name or ID`);
      const place = containerPath(kind, reference);
      const isPath = place.split('/').every((part, depth) => depth === 0 || !['', '.', '..'].includes(part));
      list.check(isPath, `${at}.target`, reference.target, 'a file path without "." or ".."');
      list.check(!taken.has(place), `${at}.target`, place, 'a path that no other secret, config or mount uses');
      const above = files.find((file) => place[file.length] === '/' && place.slice(0, file.length) === file);
      list.check(above === undefined, `${at}.target`, place, `a path that is not below the file ${above ?? ''}`);
      taken.add(place);
      files.push(place);
      list.integer(`${at}.uid`, uid, { low: 0, high: OWNER_MAX });
      list.integer(`${at}.gid`, gid, { low: 0, high: OWNER_MAX });
      const isMode = mode === undefined || (Number.isSafeInteger(mode) && mode >= 0 && mode <= FILE_MODE_MAX);
      list.check(isMode, `${at}.mode`, mode?.toString(8), 'permission bits in octal, such as 0440');
    });
  }
}
