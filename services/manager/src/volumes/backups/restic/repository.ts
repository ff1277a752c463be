import { REDACTED } from '@skep/access';
import type { BackupSettings } from '@skep/contracts';
import {
  NO_BACKUP_REPOSITORY,
  parseBackupCredentials,
  parseBackupPassword,
  repositoryDirectoryOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { HelperBind } from '@skep/helper-containers';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';

const DIRECTORY_TARGET = '/repository';
/** For the files that credentials name, such as a CA certificate or a service account's key. */
const KEY_FILES: HelperBind = { source: '/etc/restic', optional: true };
const SSH_FILES: readonly HelperBind[] = ['/root/.ssh', '/etc/ssh'].map((source) => ({ source, optional: true }));
/** A shorter value would match all over a message. */
const SECRET_LENGTH_MIN = 4;

/** What restic needs to open the cluster's repository. */
export interface Repository {
  readonly address: string;
  /** Each node has its own, unless the directory is on shared storage. */
  readonly isDirectory: boolean;
  readonly environment: Readonly<Record<string, string>>;
  readonly binds: readonly HelperBind[];
  /** Removes the password and the credentials from a text. */
  readonly redact: (text: string) => string;
}

/** Throws OperationFailure if there is none, or if one of its secrets is malformed. */
export function repositoryOf(
  view: StoreView,
  settings: BackupSettings | undefined = view.cluster()?.backups,
): Repository {
  if (settings === undefined) throw new OperationFailure(NO_BACKUP_REPOSITORY);
  const { repository: address, passwordSecretId, credentialsSecretId } = settings;
  const password = readPassword(view, passwordSecretId);
  const variables =
    credentialsSecretId === '' ? {} : readSecret(view, credentialsSecretId, parseBackupCredentials).variables;
  const directory = repositoryDirectoryOf(address);
  const secrets = [password, ...Object.values(variables)]
    .flatMap((value) => [value, encodeURIComponent(value)])
    .filter(({ length }) => length >= SECRET_LENGTH_MIN)
    .sort((a, b) => b.length - a.length);
  return {
    address,
    isDirectory: directory !== undefined,
    environment: {
      ...variables,
      RESTIC_PASSWORD: password,
      RESTIC_REPOSITORY: directory === undefined ? withRestLogin(address, variables) : DIRECTORY_TARGET,
      RESTIC_PROGRESS_FPS: '2',
      // restic reads a snapshot's time in the local zone.
      TZ: 'UTC',
    },
    binds:
      directory === undefined
        ? [KEY_FILES, ...(address.startsWith('sftp:') ? SSH_FILES : [])]
        : [{ source: directory, target: DIRECTORY_TARGET, writable: true }],
    redact: (text) => secrets.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), text),
  };
}

/** Throws OperationFailure if the secret is not a password. */
export function readPassword(view: StoreView, secretId: string): string {
  return readSecret(view, secretId, parseBackupPassword).password;
}

function readSecret<T extends object>(
  view: StoreView,
  id: string,
  parse: (text: string) => T | { readonly problem: string },
): T {
  const spec = view.get('secret', id)?.spec;
  const parsed = parse(Buffer.from(spec?.data ?? '', 'base64').toString());
  if (!('problem' in parsed)) return parsed;
  throw new OperationFailure(`The secret "${spec?.annotations.name ?? id}" ${parsed.problem}`);
}

/** Older versions of restic read a REST server's login only from its URL. */
function withRestLogin(address: string, variables: Readonly<Record<string, string>>): string {
  const { RESTIC_REST_USERNAME: name, RESTIC_REST_PASSWORD: password } = variables;
  if (password === undefined) return address;
  return address.replace(/^(rest:https?:\/\/)(?:([^/@]*)@)?/, (_, start: string, user: string | undefined) => {
    return `${start}${user ?? encodeURIComponent(name ?? '')}:${encodeURIComponent(password)}@`;
  });
}
