import { readFileSync } from 'node:fs';
import { staticBusybox } from './busybox.ts';
import { mustRunCommand } from './command.ts';
import type { TarMember } from './tar-archive.ts';
import { writeTar } from './tar-archive.ts';

/** An image as an engine imports it. */
export interface TestImage {
  readonly reference: string;
  readonly archive: Uint8Array;
  /** Dockerfile lines that the import applies. */
  readonly changes: readonly string[];
}

export interface TestImageOptions {
  /** The tag, and the `version` that a replica answers with. Default "1". */
  readonly version?: string;
  /** Default "skep/web". */
  readonly repository?: string;
}

/** What a replica of the test image answers to `GET /`. */
export interface WebAnswer {
  readonly hostname: string;
  /** The client's address as the replica saw it. */
  readonly client: string;
  readonly version: string;
}

/**
 * Process 1. The kernel gives process 1 no default action for SIGTERM, so the shell traps it: first the listener goes,
 * then requests in flight get up to a second. A stop therefore takes some tens of milliseconds.
 */
const WEB = `#!/bin/sh
hostname=$(hostname)
export WEB_HOSTNAME="$hostname"
stop() {
  kill "$listener"
  wait "$listener"
  tries=0
  while pidof httpd > /dev/null && [ "$tries" -lt 50 ]; do usleep 20000; tries=$((tries + 1)); done
  exit 0
}
trap stop TERM INT
httpd -f -p "\${WEB_PORT:-80}" -h /www &
listener=$!
while kill -0 "$listener" 2> /dev/null; do wait "$listener"; done
exit 1
`;

/** httpd prints an IPv4 client of its IPv6 socket as "[::ffff:10.0.0.1]". Builtins only: one process per request. */
const INDEX = `#!/bin/sh
client=\${REMOTE_ADDR#[}
client=\${client%]}
client=\${client#::ffff:}
body="{\\"hostname\\":\\"$WEB_HOSTNAME\\",\\"client\\":\\"$client\\",\\"version\\":\\"$WEB_VERSION\\"}"
printf 'Content-Type: application/json\\r\\nContent-Length: %s\\r\\n\\r\\n%s' "\${#body}" "$body"
`;

/** `/cgi-bin/slow?500` answers after so many milliseconds, to have a request in flight. */
const SLOW = `#!/bin/sh
usleep "\${QUERY_STRING:-100}000"
exec /www/cgi-bin/index.cgi
`;

/**
 * Exit code 0 when the replica calls itself healthy; `rm /www/health` in the container makes it unhealthy. The limit
 * comes from `timeout` since Debian 12's static busybox crashes at `wget -T`.
 */
const HEALTHY = `#!/bin/sh
exec timeout 2 wget -q -O /dev/null "http://127.0.0.1:\${WEB_PORT:-80}/health"
`;

/** `get-many URL COUNT` prints one answer or "failed" per line, each over a new connection. */
const GET_MANY = `#!/bin/sh
i=0
while [ "$i" -lt "$2" ]; do
  timeout 5 wget -q -O - "$1" || printf failed
  echo
  i=$((i + 1))
done
`;

/**
 * Builds a small web server out of Debian's static busybox: no registry, no compiler. A container of it
 * - answers `GET /` on port 80 (or `WEB_PORT`) with a `WebAnswer`, `GET /health` with "ok",
 * - stops within some tens of milliseconds of SIGTERM, finishing requests that it has accepted,
 * - holds busybox's commands, `/bin/healthy` for a health check, and `/bin/get-many`.
 */
export async function buildTestImage(options: TestImageOptions = {}): Promise<TestImage> {
  const { version = '1', repository = 'skep/web' } = options;
  const busybox = await staticBusybox();
  const applets = (await mustRunCommand([busybox, '--list'])).trim().split('\n');
  return {
    reference: `${repository}:${version}`,
    archive: writeTar(imageMembers(readFileSync(busybox), applets)),
    changes: [
      'CMD ["/bin/web"]',
      'ENV PATH=/bin',
      `ENV WEB_VERSION=${version}`,
      'EXPOSE 80/tcp',
      'LABEL org.opencontainers.image.title=skep-test-web',
    ],
  };
}

function imageMembers(busybox: Uint8Array, applets: readonly string[]): TarMember[] {
  const script = (path: string, content: string): TarMember => ({ kind: 'file', path, content, mode: 0o755 });
  return [
    ...['bin', 'dev', 'etc', 'proc', 'sys', 'root', 'www', 'www/cgi-bin'].map(
      (path): TarMember => ({ kind: 'directory', path }),
    ),
    { kind: 'directory', path: 'tmp', mode: 0o1777 },
    { kind: 'file', path: 'bin/busybox', content: busybox, mode: 0o755 },
    ...applets
      .filter((applet) => applet !== 'busybox')
      .map((applet): TarMember => ({ kind: 'symlink', path: `bin/${applet}`, target: 'busybox' })),
    { kind: 'file', path: 'etc/passwd', content: 'root:x:0:0:root:/root:/bin/sh\n' },
    { kind: 'file', path: 'etc/group', content: 'root:x:0:\n' },
    script('bin/web', WEB),
    script('bin/healthy', HEALTHY),
    script('bin/get-many', GET_MANY),
    script('www/cgi-bin/index.cgi', INDEX),
    script('www/cgi-bin/slow', SLOW),
    { kind: 'file', path: 'www/health', content: 'ok\n' },
  ];
}
