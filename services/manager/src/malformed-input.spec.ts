import { PassThrough } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { framed, messagesOf } from '@skep/adapter-docker/grpc-frames';
import { DockerError } from '@skep/docker-api';
import {
  findTemplateProblem,
  parseConstraint,
  parseImageReference,
  parseJobSchedule,
  toVolumeSnapshots,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { Store } from '@skep/store';
import { checkParser, inChunks, malformedBytes, malformedJson, malformedText } from '@skep/testing/malformed';
import { Header } from 'tar';
import { expect, it } from 'vitest';
import { demultiplex, ErrorLines } from '@skep/helper-containers';
import { PagedView } from './api/operator/base/paging.ts';
import {
  describeErrors,
  parseLocks,
  parseProgress,
  parseSnapshots,
  parseSummary,
} from './volumes/backups/restic/restic-output.ts';
import { readAnswer } from './orchestration/autoscaling/prometheus-query.ts';
import { decodeBuild, decodeFrontendOptions, decodeResultDigests } from './api/docker/images/buildkit.ts';
import { scanContext } from './api/docker/images/context-scan.ts';

/** A protobuf field of less than 128 bytes. */
const field = (number, text) => String.fromCharCode(number * 8 + 2, text.length) + text;
const SOLVE = field(1, 'ref') + field(3, 'moby') + field(4, field(1, 'name') + field(2, 'web:1'));

it('passes any build context on unchanged', { timeout: 60_000 }, () => {
  const archive = Buffer.alloc(1536);
  new Header({ path: 'Dockerfile', size: 6, type: 'File', mode: 0o644 }).encode(archive);
  archive.write('FROM a', 512);
  return checkParser(malformedBytes(archive, gzipSync(archive)), async (bytes) => {
    const passed = await Array.fromAsync(scanContext(inChunks(bytes, 300), 'Dockerfile', async () => {}));
    expect(Buffer.concat(passed).equals(bytes)).toBe(true);
  });
});

it('takes only whole messages from any gRPC stream', () =>
  checkParser(malformedBytes(Buffer.concat([framed(Buffer.from(SOLVE)), framed(Buffer.alloc(0))])), async (bytes) => {
    const messages = await Array.fromAsync(messagesOf(inChunks(bytes))).catch(({ message }) => {
      expect(message).toBe('a message exceeds the limit of 16777216 bytes');
      return [];
    });
    expect(Buffer.concat(messages.map((message) => framed(message))).length).toBeLessThanOrEqual(bytes.length);
  }));

it.each([decodeBuild, decodeFrontendOptions, decodeResultDigests])(
  'reads or refuses any BuildKit message: %o',
  (decode) => checkParser(malformedBytes(SOLVE, field(1, field(1, 'a') + field(2, 'b'))), decode, DockerError),
);

it('reads or skips any output of restic', () => {
  const time = '2026-03-01T03:00:00.1+01:00';
  const snapshots = [{ id: 'a'.repeat(64), time, tags: ['good', 'volume=db', 'method=stop', 'size=1'] }];
  const line = { message_type: 'summary', snapshot_id: 'ab', time, pid: 1, error: { message: 'gone' }, item: '/a' };
  return checkParser(malformedText(JSON.stringify(snapshots), JSON.stringify(line)), (text) => [
    toVolumeSnapshots(parseSnapshots(text) ?? []),
    [parseSummary, parseProgress, parseLocks].map((parse) => parse(text)),
    describeErrors([text]),
  ]);
});

it("passes on no more than it was given from any helper's output", () =>
  checkParser(malformedBytes('\x01\0\0\0\0\0\0\x03out\x02\0\0\0\0\0\0\x04err\n'), async (bytes) => {
    const stdout = new PassThrough();
    const stderr = new ErrorLines();
    await demultiplex(inChunks(bytes), { stdout, stderr }, new AbortController().signal);
    expect(stdout.readableLength + stderr.end().length).toBeLessThanOrEqual(bytes.length);
  }));

it('takes a number or a failure from any Prometheus response', () => {
  const vector = { status: 'success', data: { resultType: 'vector', result: [{ value: [1, '2'] }] } };
  return checkParser(malformedJson(vector, { status: 'error', error: 'no' }), (text) => {
    const answer = readAnswer(200, text);
    if (answer.kind !== 'failed') expect(answer.value).toBeGreaterThanOrEqual(0);
  });
});

it.each([
  ['template', '{{.Service.Name}}-{{index .Service.Labels "a\\n"}}', findTemplateProblem],
  ['constraint', 'node.labels.zone != a', parseConstraint],
  ['image reference', `example.com:5000/a/b:1@sha256:${'0'.repeat(64)}`, parseImageReference],
  ['schedule', '*/5 1-3 * JAN mon,fri', (cron) => parseJobSchedule({ cron, timeZone: 'UTC' })],
])('judges any %s in a spec without throwing', (_name, sample, parse) => checkParser(malformedText(sample), parse));

it('reads or refuses any page token', () =>
  checkParser(malformedText('0.abc'), (pageToken) => new PagedView(new Store(), { pageSize: 1, pageToken }), RpcError));
