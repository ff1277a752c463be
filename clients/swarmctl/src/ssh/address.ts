/** An account on a machine, as the user's `ssh` takes it. */
export interface SshAddress {
  /** Empty leaves the user, or the port, to the configuration of `ssh`. */
  readonly user: string;
  readonly host: string;
  readonly port: string;
}

/** No part can pass for an option of `ssh`, or mean something to a shell that runs a ProxyCommand. */
const ADDRESS = /^(?:(\w[\w.+@-]*)@)?(?:(\w[\w.+%-]*)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i;

export const SSH_ADDRESS_FORM = '[USER@]HOST[:PORT]';

/** Reads [ssh://][USER@]HOST[:PORT], with an IPv6 address in brackets. Undefined for anything else. */
export function parseSshAddress(text: string): SshAddress | undefined {
  const [matched, user = '', name, ipv6, port = ''] = ADDRESS.exec(text.replace(/^ssh:\/\//, '')) ?? [];
  return matched === undefined ? undefined : { user, host: name ?? ipv6 ?? '', port };
}

export function formatSshAddress({ user, host, port }: SshAddress): string {
  return `${user && `${user}@`}${host.includes(':') ? `[${host}]` : host}${port && `:${port}`}`;
}

/** The arguments of `ssh` that select the account. */
export function sshTarget({ user, host, port }: SshAddress): readonly string[] {
  return [...(port === '' ? [] : ['-p', port]), `${user && `${user}@`}${host}`];
}

/** The value of --host: an account, and optionally the path of a socket there. */
export function parseSshUrl(url: string): { readonly address: SshAddress; readonly socketPath?: string } | undefined {
  const [, user = '', host, ipv6, port = '', socketPath = ''] =
    /^ssh:\/\/(?:([^@/:\s-][^@/:\s]*)@)?(?:([^@/:\s[-][^@/:\s]*)|\[([\da-f:.]+)\])(?::(\d+))?(\/\S*)?$/i.exec(url) ??
    [];
  if (host === undefined && ipv6 === undefined) return undefined;
  return { address: { user, host: host ?? ipv6 ?? '', port }, ...(socketPath.length > 1 ? { socketPath } : {}) };
}
