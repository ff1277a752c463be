import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { renderResolvConf } from '@skep/adapter-dns';
import { ensureDebianPackages, mustRunCommand, nodeBinary } from '@skep/testing';
import { taskResolvConf } from '@skep/worker/network';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const LOOK_UP = `
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
int main(void) {
  struct addrinfo hints = { .ai_family = AF_INET, .ai_socktype = SOCK_STREAM }, *found;
  int error = getaddrinfo("web", 0, &hints, &found);
  if (error) return puts(gai_strerror(error)), 1;
  return puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr)), 0;
}
`;
/** With a resolv.conf of its own. */
const ISOLATED = 'ip link set lo up && mount --bind "$0" /etc/resolv.conf && exec "$@"';

let directory: string;

beforeAll(async () => {
  await ensureDebianPackages(['gcc', 'iproute2', 'libc6-dev', 'musl-tools']);
  directory = mkdtempSync(`${tmpdir()}/skep-c-libraries-`);
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe("a task's resolv.conf", () => {
  it('has glibc and musl wait for names as long as a new container may have to', async () => {
    const [source, conf] = [`${directory}/look-up.c`, `${directory}/resolv.conf`];
    writeFileSync(source, LOOK_UP);
    writeFileSync(
      conf,
      renderResolvConf(taskResolvConf(undefined, '127.0.0.1', { nameservers: [], search: [], options: [] })),
    );
    const programs = ['gcc', 'musl-gcc'].map((compiler) => ({ compiler, path: `${directory}/with-${compiler}` }));
    for (const { compiler, path } of programs) await mustRunCommand([compiler, '-o', path, source]);
    const script = fileURLToPath(new URL('./late-names.ts', import.meta.url));
    const server = [nodeBinary(), '--conditions=@skep/source', '--disable-warning=ExperimentalWarning', script];
    const stdout = await mustRunCommand([
      ...['unshare', '--net', '--mount', 'sh', '-c', ISOLATED, conf],
      ...[...server, ...programs.map(({ path }) => path)],
    ]);
    expect(JSON.parse(stdout)).toEqual(programs.map(() => ({ code: 0, stdout: '10.0.9.2\n' })));
  });
});
