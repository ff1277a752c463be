import { eventually } from '@skep/testing';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { copyDeb } from '../packages.ts';
import type { SuiteMachine } from '../suite-machine.ts';
import { countLogins, DataCentre, withoutSlowNotices } from './data-centre.ts';

const LIST = 'swarmctl node ls';

let centre: DataCentre;
let server: SuiteMachine;

beforeAll(async () => {
  centre = await DataCentre.create(copyDeb);
  server = await centre.rent('s1', 1);
});
afterAll(() => centre.destroy());

beforeEach(async () => {
  await centre.laptop.run('for socket in /tmp/swarmctl-0/*; do ssh -S $socket -O exit s1 || true; done');
  await server.run('iptables --zero; echo / > /proc/net/xt_recent/DEFAULT');
});

const run = (script: string) => centre.laptop.run(`cd; exec 2>&1; ${script}`);
const expectLogins = async (accepted: number) => expect(await countLogins(server)).toEqual({ accepted, refused: 0 });

/** Returns a function that presses Ctrl-C, once the command has printed `text` to /run/NAME. */
async function start(name: string, command: string, text: string) {
  await run(`setsid --fork sh -c 'echo $$ > /run/${name}.pid; exec ${command}' > /run/${name} 2>&1`);
  await eventually(async () => expect(await run(`cat /run/${name}`)).toContain(text), {
    what: text,
    timeoutMs: 60_000,
  });
  return () => run(`kill -INT -$(cat /run/${name}.pid)`);
}

describe('a server under "ufw limit ssh"', () => {
  it('is added with one login', async () => {
    expect(await centre.swarmctl('node add --package /mnt/dist admin@10.77.0.1')).toMatchObject({ code: 0 });
    await expectLogins(1);
  });

  it('asks once for a password, and leaves no pipe open', async () => {
    await server.run('echo admin:secret | chpasswd');
    const prompts = await run(`printf '#!/bin/sh\\necho >> /run/asked; sleep 4; echo secret' > ask; chmod +x ask
      mv .ssh/id_ed25519 key; trap 'mv key .ssh/id_ed25519' EXIT
      export SSH_ASKPASS=/root/ask SSH_ASKPASS_REQUIRE=force TMPDIR=/root/${'x'.repeat(120)}; mkdir $TMPDIR
      for i in $(seq 7); do ${LIST} 2>&1 | cat | grep -q Leader; done; wc -l < /run/asked`);
    expect(prompts).toBe('1');
    await expectLogins(1);
  });

  it('gets a new login when the shared one has fallen silent, or was reset', async () => {
    await run(LIST);
    for (const verdict of ['DROP', 'REJECT --reject-with tcp-reset']) {
      await server.run(`for port in $(ss -Htn 'sport = 22' | sed 's/.*://'); do
        iptables --insert INPUT -p tcp --dport 22 --sport $port -j ${verdict}; done`);
      expect(await run(`timeout 20 ${LIST}`)).toContain('Leader');
    }
    await expectLogins(3);
  });

  it('serves its dashboard through a tunnel, which outlives the command that logged in', async () => {
    const endFirst = await start('first', 'swarmctl dashboard --tunnel', 'https://127.0.0.1:2378/');
    const endSecond = await start('second', 'swarmctl dashboard --tunnel', 'https://127.0.0.1:');
    await endFirst();
    const { origin, port, hash } = new URL(await run('grep ^https /run/second'));
    await expect(run(`curl -sSk https://${centre.laptop.address}:${port}`)).rejects.toThrow('Failed to connect');
    const login = await run(`swarmctl cluster ca > ca.pem; curl -sS --cacert ca.pem -H 'Origin: ${origin}' \\
      -d '{"token":"${hash.replace('#login=', '')}"}' ${origin}/dashboard/api/login`);
    expect(login).toMatch(/^{"token":/);
    await endSecond();
    await run('for name in first second; do timeout 20 tail -f /dev/null --pid $(cat /run/$name.pid); done');
    expect(await run('swarmctl dashboard')).toMatch(/https:..10\.77\.0\.1:2378[^]*add --tunnel/);
    await expectLogins(1);
  });

  it('is tried again once the limit has passed', async () => {
    const output = await run(`for i in $(seq 5); do ssh-keyscan -t ed25519 10.77.0.1; done; ${LIST}`);
    expect(output).toMatch(/refused the SSH connection\. Trying again in 31 s[^]*Leader/);
  });

  it('forwards its socket over the shared login, where the relay is missing', async () => {
    await server.run(`printf 'DisableForwarding no\\nPermitRootLogin yes\\n' > /etc/ssh/sshd_config.d/a.conf
      install -D /mnt/key.pub /root/.ssh/authorized_keys; systemctl restart ssh
      mv /usr/lib/skep/bin/node /usr/lib/skep`);
    await run(`export SKEP_HOST=ssh://root@10.77.0.1; ${LIST}; ${LIST}`).finally(() =>
      server.run('mv /usr/lib/skep/node /usr/lib/skep/bin'),
    );
    await expectLogins(1);
  });

  it('serves more commands at once than a login has sessions', async () => {
    await server.run('echo MaxSessions 1 > /etc/ssh/sshd_config.d/a.conf; systemctl restart ssh');
    expect(withoutSlowNotices(await run(`for i in 1 2 3 4; do ${LIST} & done | grep -c Leader`))).toBe('4');
    expect((await countLogins(server)).accepted).toBeGreaterThan(1);
  });

  it('is rebooted without sharing', async () => {
    const output = await run('SKEP_SSH_SHARING=false swarmctl cluster reboot');
    expect(output).toContain('Rebooted 1 of 1');
    expect(output).not.toContain('refused');
  });
});
