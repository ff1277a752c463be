import type { Config, ConfigSpec, Secret, SecretSpec } from '@skep/contracts';
import type { FileKind } from '@skep/objects';
import { type Control, READ } from './control.ts';
import { readPages } from './listing.ts';

/** A secret or config. The two have the same shape and the same methods. */
export type FileObject = Secret | Config;
type FileSpec = SecretSpec | ConfigSpec;

/** The methods of one kind. */
export interface FileMethods {
  create(spec: FileSpec): Promise<FileObject>;
  get(reference: string): Promise<{ readonly file: FileObject; readonly services: readonly string[] }>;
  list(): Promise<readonly FileObject[]>;
  update(id: string, versionIndex: number, spec: FileSpec): Promise<FileObject>;
  remove(reference: string): Promise<void>;
}

export function fileMethods(control: Control, kind: FileKind): FileMethods {
  return kind === 'secret' ? secretMethods(control) : configMethods(control);
}

function secretMethods(control: Control): FileMethods {
  return {
    create: async (spec) => (await control.createSecret({ spec }, READ)).secret,
    get: async (reference) => {
      const { secret: file, services } = await control.getSecret({ reference }, READ);
      return { file, services };
    },
    list: async () => {
      const pages = await readPages((pageToken) => control.listSecrets({ pageSize: 0, pageToken }, READ));
      return pages.flatMap(({ secrets }) => secrets);
    },
    update: async (secretId, versionIndex, spec) =>
      (await control.updateSecret({ secretId, versionIndex, spec }, READ)).secret,
    remove: async (reference) => void (await control.removeSecret({ reference }, READ)),
  };
}

function configMethods(control: Control): FileMethods {
  return {
    create: async (spec) => (await control.createConfig({ spec }, READ)).config,
    get: async (reference) => {
      const { config: file, services } = await control.getConfig({ reference }, READ);
      return { file, services };
    },
    list: async () => {
      const pages = await readPages((pageToken) => control.listConfigs({ pageSize: 0, pageToken }, READ));
      return pages.flatMap(({ configs }) => configs);
    },
    update: async (configId, versionIndex, spec) =>
      (await control.updateConfig({ configId, versionIndex, spec }, READ)).config,
    remove: async (reference) => void (await control.removeConfig({ reference }, READ)),
  };
}
