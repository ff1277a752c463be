import type { Environment } from '@skep/compose/values';
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { CliError } from '../cli/cli-error.ts';

/** A helper may ask its user for a password, but not for ever. */
const HELPER_TIMEOUT_MS = 60_000;
/** Docker keeps its own registry under this name. */
const HUB_KEY = 'https://index.docker.io/v1/';

/** What `docker login` leaves behind, as far as it is of use here. */
interface DockerConfig {
  readonly auths?: Readonly<Record<string, DockerAuth | undefined>>;
  readonly credHelpers?: Readonly<Record<string, string | undefined>>;
  readonly credsStore?: string;
}

interface DockerAuth {
  readonly auth?: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
}

/** The credentials for one registry, as an engine takes them. */
export interface RegistryLogin extends Omit<DockerAuth, 'auth'> {
  readonly serveraddress: string;
}

/**
 * The user's credentials for a registry, for X-Registry-Auth; undefined if there are none. Read from $DOCKER_CONFIG or
 * ~/.docker, and from the credential helper configured there.
 */
export async function readRegistryAuth(registry: string, environment: Environment): Promise<string | undefined> {
  const login = await readRegistryLogin(registry, environment);
  return login === undefined ? undefined : toHeader(login);
}

/** The user's credentials for the selected registries, for X-Registry-Config. */
export async function readRegistryConfig(
  isSelected: (registry: string) => boolean,
  environment: Environment,
): Promise<string> {
  const { auths, credHelpers } = await readConfig(configPath(environment));
  const known = Object.keys({ ...auths, ...credHelpers }).map((key) => (key === HUB_KEY ? 'docker.io' : hostOf(key)));
  const logins: Record<string, RegistryLogin> = {};
  for (const registry of new Set(known.filter(isSelected))) {
    const login = await readRegistryLogin(registry, environment);
    if (login !== undefined) logins[login.serveraddress] = login;
  }
  return toHeader(logins);
}

/** As `readRegistryAuth`, but not encoded. */
export async function readRegistryLogin(
  registry: string,
  environment: Environment,
): Promise<RegistryLogin | undefined> {
  const config = await readConfig(configPath(environment));
  const keys = registry === 'docker.io' ? [HUB_KEY, 'docker.io'] : [registry, `https://${registry}`];
  const helper = keys.map((key) => config.credHelpers?.[key]).find(Boolean) ?? config.credsStore;
  for (const key of keys) {
    const auth = helper ? await askHelperInTurn(helper, key, environment) : storedAuth(config, key);
    const login = auth ? toLogin(auth, key) : undefined;
    if (login !== undefined) return login;
  }
  return undefined;
}

/** As the docker CLI looks: the exact key, else any key with this host and port, such as "https://HOST/v1/". */
function storedAuth(config: DockerConfig, key: string): DockerAuth | undefined {
  return config.auths?.[key] ?? Object.entries(config.auths ?? {}).find(([other]) => hostOf(other) === key)?.[1];
}

function hostOf(address: string): string {
  return address.replace(/^\w+:\/\//, '').split('/', 1)[0] ?? '';
}

export function dockerConfigDirectory(environment: Environment): string {
  return environment['DOCKER_CONFIG'] || `${environment['HOME'] ?? environment['USERPROFILE'] ?? ''}/.docker`;
}

function configPath(environment: Environment): string {
  return `${dockerConfigDirectory(environment)}/config.json`;
}

async function readConfig(path: string): Promise<DockerConfig> {
  let content: string;
  try {
    content = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return {};
    throw unreadable(path, (error as Error).message);
  }
  try {
    const parsed: unknown = JSON.parse(content);
    return typeof parsed === 'object' && parsed !== null ? parsed : {};
  } catch {
    // Not the parser's words: they quote what may be a password.
    throw unreadable(path, 'it is not valid JSON');
  }
}

function unreadable(path: string, reason: string): CliError {
  return new CliError(
    'usage',
    `Cannot read registry credentials from "${path}": ${reason}. Fix this Docker configuration file.`,
  );
}

/** `auth` holds "user:password" in base64. Undefined for an entry that says nothing. */
function toLogin(auth: DockerAuth, serveraddress: string): RegistryLogin | undefined {
  if (auth.identitytoken) return { identitytoken: auth.identitytoken, serveraddress };
  const [user = '', ...rest] = Buffer.from(typeof auth.auth === 'string' ? auth.auth : '', 'base64')
    .toString('utf8')
    .split(':');
  const username = auth.username || user;
  const password = auth.password || rest.join(':').replace(/\0+$/, '');
  return username === '' ? undefined : { username, password, serveraddress };
}

/** With its padding: an engine takes a header that lacks it for none at all. */
function toHeader(auth: object): string {
  const text = Buffer.from(JSON.stringify(auth)).toString('base64url');
  return text.padEnd(Math.ceil(text.length / 4) * 4, '=');
}

/** The answers that helpers have yet to give, by helper and server. */
const pendingAnswers = new Map<string, Promise<DockerAuth | undefined>>();

/** A deploy resolves its images together, and a helper may prompt. So one runs at a time, for all who ask the same. */
function askHelperInTurn(helper: string, server: string, environment: Environment): Promise<DockerAuth | undefined> {
  const key = `${helper} ${server}`;
  const answer =
    pendingAnswers.get(key) ??
    Promise.allSettled(pendingAnswers.values())
      .then(() => askHelper(helper, server, environment))
      .finally(() => pendingAnswers.delete(key));
  pendingAnswers.set(key, answer);
  return answer;
}

/** docker-credential-HELPER get, as Docker asks it. Undefined when it knows nothing of this registry. */
async function askHelper(helper: string, server: string, environment: Environment): Promise<DockerAuth | undefined> {
  const program = `docker-credential-${helper}`;
  const child = spawn(program, ['get'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: { ...environment },
    timeout: HELPER_TIMEOUT_MS,
  });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  // A helper that reads nothing closes its end; its exit says more than that.
  child.stdin.on('error', () => undefined);
  child.stdin.end(server);
  const status = await new Promise<number | null>((resolve, reject) => {
    child.once('error', (cause) => {
      reject(
        new CliError(
          'usage',
          `Cannot run ${program}: ${cause.message}. ` +
            'Install the credential helper that your Docker configuration names.',
        ),
      );
    });
    child.once('close', resolve);
  });
  if (status !== 0) return undefined;
  try {
    const said = JSON.parse(Buffer.concat(chunks).toString('utf8')) as { Username?: string; Secret?: string };
    if (!said.Secret) return undefined;
    // By this name helpers tell a token from a password.
    if (said.Username === '<token>') return { identitytoken: said.Secret };
    return { username: said.Username ?? '', password: said.Secret };
  } catch {
    throw new CliError(
      'usage',
      `The output of ${program} is not valid JSON. Expected an object with Username and Secret.`,
    );
  }
}
