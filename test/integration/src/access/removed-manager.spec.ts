import { cpSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { condaForgeProgram, eventually, needsPrograms } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const grpcurl = (await condaForgeProgram('grpcurl', 'grpcurl')) ?? '';
const PROTO = fileURLToPath(new URL('../../../../proto', import.meta.url));

describe("a former manager's certificate", needsPrograms({ grpcurl }), () => {
  const fixture = clusterForFile('it-removed', { managers: 2, workers: 0 });

  it('loses the rights of a manager at the demotion, and the rest at the removal', async () => {
    const { cluster } = fixture;
    const [m1, m2] = [cluster.node('m1'), cluster.node('m2')];
    const kept = `${m2.stateDirectory}-certificates`;
    cpSync(`${m2.stateDirectory}/certificates`, kept, { recursive: true });
    const call = async (file: string, rpc: string, body: object = {}, ...flags: string[]) => {
      const { code, stderr } = await cluster.client.exec([
        ...[grpcurl, '-insecure', '-max-time', '30', '-import-path', PROTO, '-proto', `skep/v1/${file}.proto`],
        ...['-cert', `${kept}/node.crt`, '-key', `${kept}/node.key`, '-d', JSON.stringify(body), ...flags],
        ...[`${m1.host.address}:2377`, `skep.v1.${rpc}`],
      ]);
      return code === 0 ? 'OK' : (/Code: (\w+)/.exec(stderr)?.[1] ?? stderr);
    };
    const request = await cluster.client.exec(['openssl', 'req', '-new', '-key', `${kept}/node.key`, '-subj', '/CN=x']);
    const renewal = { certificateRequest: request.stdout };
    const first = JSON.parse(readFileSync(`${m1.stateDirectory}/node.json`, 'utf8')) as Record<string, string>;
    const forM1 = [
      ...['-H', 'skep-forwarded-hops: 1'],
      ...['-H', `skep-forwarded-caller: certificate manager ${first['nodeId'] ?? ''} ${first['clusterId'] ?? ''}`],
    ];
    const managerCalls = async () => [
      await call('control', 'Control/GetJoinTokens'),
      await call('logs', 'Logs/SubscribeLogs', { services: ['web'] }),
      await call('raft', 'Raft/Deliver'),
      await call('ca', 'Ca/IssueNodeCertificate', renewal, ...forM1),
    ];
    const refused = Array.from({ length: 4 }, () => 'PermissionDenied');
    await cluster.mustSwarmctl(['service', 'create', '-d', '--name', 'web', '--replicas', '0', 'skep/web:1'], m1);
    expect(await managerCalls()).toEqual(['OK', 'OK', 'OK', 'OK']);

    await cluster.mustSwarmctl(['node', 'demote', 'm2'], m1);
    expect(await managerCalls()).toEqual(refused);
    await eventually(async () => expect(await call('ca', 'Ca/IssueNodeCertificate', renewal)).toBe('OK'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the demoted node renews its own certificate',
    });

    await cluster.mustSwarmctl(['node', 'rm', '--force', 'm2'], m1);
    expect(await managerCalls()).toEqual(refused);
    expect(await call('ca', 'Ca/IssueNodeCertificate', renewal)).toBe('PermissionDenied');
    expect(await call('logs', 'LogBroker/ListenSubscriptions')).toBe('PermissionDenied');
  });
});
