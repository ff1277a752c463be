// How far an import has come, and what an undo needs. It is a label of a config, so that any machine can continue.
import type { Config } from '@skep/contracts';
import { failedWith, fileMethods, type FileMethods } from '@skep/deploy/control';
import { IMPORT_RECORD_LABEL } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';

const NAME_SUFFIX = '.compose-import';
const CONTENT = 'The label of this config lets "swarmctl import compose" continue or be undone.\n';

/**
 * Says which side has the current data.
 *
 * - `copying`: the old folders. The volumes are only copies of them.
 * - `switched`, `done`: the volumes. Nothing may be copied to them any more.
 * - `returning`: the volumes, and the old folders are being overwritten with them.
 * - `returned`: the old folders again. The volumes have writes that those lack.
 */
type Phase = 'copying' | 'switched' | 'done' | 'returning' | 'returned';

/** A file or folder of the server, and its place in a volume. */
export interface FolderCopy {
  /** As the Compose file has it. */
  readonly path: string;
  readonly source: string;
  readonly isFile: boolean;
  readonly volume: string;
  /** Empty for the volume's root. */
  readonly subpath: string;
  /** The paths within the source that have volumes of their own. */
  readonly spared: readonly string[];
}

/** As the engine takes it to create the network. */
export type OldNetwork = { readonly Name: string } & Readonly<
  Record<'Driver' | 'Internal' | 'Attachable' | 'EnableIPv6' | 'IPAM' | 'Options' | 'Labels', unknown>
>;

/** By service, the ports in its containers that are published, and accept connections. */
export type OpenPorts = Readonly<Record<string, readonly number[]>>;

export interface ImportRecord {
  readonly version: 1;
  readonly phase: Phase;
  readonly nodeId: string;
  /** By name, because a stray "docker compose up" can replace one, although it cannot start it. */
  readonly containers: readonly { readonly name: string; readonly runs: boolean; readonly restartPolicy: object }[];
  readonly networks: readonly OldNetwork[];
  /** The volumes that stay in place, and need no copy. */
  readonly volumes: readonly string[];
  readonly copies: readonly FolderCopy[];
  /** As they were under Compose. The previous release does not record them. */
  readonly openPorts?: OpenPorts;
  /** When the last pass of the copies ended, by the node's clock. */
  readonly copiedAtMs?: number;
}

/** A write fails if anybody else has written since this object has read or written. */
export class RecordStore {
  private readonly name: string;
  private readonly configs: FileMethods;
  private stored: Config | undefined;

  constructor({ control }: Connection, project: string) {
    this.configs = fileMethods(control, 'config');
    this.name = project + NAME_SUFFIX;
  }

  get record(): ImportRecord | undefined {
    const text = this.stored?.spec.annotations.labels[IMPORT_RECORD_LABEL];
    return text === undefined ? undefined : (JSON.parse(text) as ImportRecord);
  }

  async read(): Promise<ImportRecord | undefined> {
    this.stored = (await this.configs.list()).find(({ spec }) => spec.annotations.name === this.name);
    return this.record;
  }

  async write(record: ImportRecord): Promise<void> {
    const annotations = { name: this.name, labels: { [IMPORT_RECORD_LABEL]: JSON.stringify(record) } };
    const spec = { annotations, data: Buffer.from(CONTENT).toString('base64') };
    const { stored, configs } = this;
    const written = stored ? configs.update(stored.id, stored.meta.versionIndex, spec) : configs.create(spec);
    this.stored = await written.catch((cause: unknown) => {
      if (!['aborted', 'already-exists', 'not-found'].some((code) => failedWith(cause, code))) throw cause;
      throw new CliError('failed', 'Another import or undo of this project has begun. Wait for its end.', { cause });
    });
  }

  advance(fields: Pick<ImportRecord, 'phase' | 'copiedAtMs'>): Promise<void> {
    return this.write({ ...(this.record as ImportRecord), ...fields });
  }

  async remove(): Promise<void> {
    if (this.stored !== undefined) await this.configs.remove(this.stored.id);
    this.stored = undefined;
  }
}
