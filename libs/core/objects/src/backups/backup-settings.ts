import type { Cluster } from '@skep/contracts';

const REPOSITORY_LENGTH_MAX = 2_048;
const BACKENDS = ['s3', 'sftp', 'rest', 'b2', 'azure', 'gs', 'swift', 'rclone'];
/** Skep sets these itself, or they would replace what it sets. */
const RESERVED_VARIABLE = /^(RESTIC_(REPOSITORY|PASSWORD|CACHE_DIR).*|PATH|HOME|TMPDIR|LD_.*)$/;

export const NO_BACKUP_REPOSITORY =
  'The cluster has no backup repository. ' +
  'Set one with "swarmctl cluster update --backup-repository URL --backup-password-secret NAME".';

/** What is wrong with a repository's address. It is never quoted, because it may hold a password. */
export function findRepositoryProblem(repository: string): string | undefined {
  if (repository.length > REPOSITORY_LENGTH_MAX) return `Expected at most ${REPOSITORY_LENGTH_MAX} characters.`;
  const [, backend = '', rest = ''] = /^(\w+):(.*)$/s.exec(repository) ?? [];
  if (/^(\w+:\/\/|\/\/)?[^/@]*:(?!\/\/)[^@]*@/.test(rest)) {
    return (
      'The URL contains a password. Put it in the secret for --backup-credentials-secret instead, ' +
      'as RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.'
    );
  }
  const directory = repositoryDirectoryOf(repository);
  const isKnown = directory === undefined ? BACKENDS.includes(backend) && rest !== '' : /^\/[^:]*[^:/]/.test(directory);
  if (isKnown && !/\p{Cc}|\s$/u.test(repository)) return undefined;
  return (
    `Expected an absolute path, or a restic repository that starts with one of ${BACKENDS.join(':, ')}:, ` +
    'such as s3:https://HOST/BUCKET.'
  );
}

/** The path of a repository that is a directory of each node; undefined for any other. */
export function repositoryDirectoryOf(repository: string): string | undefined {
  return /^(?:local:)?(\/.*)$/s.exec(repository)?.[1];
}

/** Whether backups need this secret. */
export function isBackupSecret(cluster: Cluster | undefined, id: string): boolean {
  const { passwordSecretId, credentialsSecretId, state } = cluster?.backups ?? {};
  return id !== '' && [passwordSecretId, credentialsSecretId, state?.passphraseSecretId].includes(id);
}

/** As restic reads a password file: without a byte order mark and surrounding white space. */
export function parseBackupPassword(text: string): { readonly password: string } | { readonly problem: string } {
  const password = text.trim();
  if (password !== '' && !/[\0\r\n\uFFFD]/.test(password)) return { password };
  return { problem: 'must be one line of UTF-8 text. Create one with "openssl rand -base64 32".' };
}

/** Reads NAME=value lines, with optional quotes and comments. Nothing is expanded. A problem never quotes a value. */
export function parseBackupCredentials(
  text: string,
): { readonly variables: Readonly<Record<string, string>> } | { readonly problem: string } {
  if (/[\0\uFFFD]/.test(text)) return { problem: 'is not UTF-8 text. Save it as UTF-8.' };
  const variables = new Map<string, string>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [, name, value = ''] = /^(?:export\s+)?([A-Z][A-Z\d_]*|[a-z]+_proxy)\s*=\s*(.*)$/.exec(line.trim()) ?? [];
    const where = `on line ${index + 1}`;
    if (name === undefined) return { problem: `has no NAME=value ${where}. Write one such as AWS_ACCESS_KEY_ID=KEY.` };
    if (RESERVED_VARIABLE.test(name)) return { problem: `sets ${name} ${where}, which Skep sets. Remove the line.` };
    if (variables.has(name)) return { problem: `sets a variable again ${where}. Remove one of the lines.` };
    variables.set(name, /^(["'])(.*?)\1(\s+#.*)?$/.exec(value)?.[2] ?? value.replace(/\s#.*/, '').trimEnd());
  }
  if (variables.size === 0) return { problem: 'sets no variable. Write lines such as AWS_ACCESS_KEY_ID=KEY.' };
  return { variables: Object.fromEntries(variables) };
}
