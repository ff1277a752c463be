import path from 'node:path';
import { type DesiredFile, orderByDependencies, readStackFile } from '@skep/compose';
import type { StackFileRequest } from '@skep/dashboard-model';
import { DeployError, type StackRequest } from '@skep/deploy';
import { describeProblems, formatBytes, validateConfigSpec, validateSecretSpec } from '@skep/objects';
import { DIRECTORY, type ReadStack, withoutDirectory } from './stack-readers.ts';

/** The YAML and env files of one request together. */
const PARSED_BYTES_MAX = 256 * 1024;
/** The result as JSON. The manager's event loop parses and checks it in one step. */
const EXPANDED_BYTES_MAX = 3 * 1024 * 1024;
/** The page shows no more problems or warnings than this. */
const LINES_MAX = 200;

/** Can take seconds, so a manager calls it in a worker thread. */
export function readPastedStack(request: StackFileRequest): ReadStack {
  const warnings: string[] = [];
  const shown = (lines: readonly string[]): string[] => lines.slice(0, LINES_MAX).map(withoutDirectory);
  try {
    return { ...readStack(request, warnings), problems: [], warnings: shown(warnings) };
  } catch (error) {
    if (!(error instanceof DeployError)) throw error;
    return { problems: shown(error.problems.map(({ message }) => message)), warnings: shown(warnings) };
  }
}

/** Only attachments are read, never the manager's own files or environment. Throws DeployError. */
function readStack(
  { stack, text, attachments, prune }: StackFileRequest,
  warnings: string[],
): Pick<ReadStack, 'stack' | 'file' | 'variables'> {
  const contentOf = (file: string): string | undefined =>
    attachments.find(({ name }) => name === path.basename(file))?.content;
  let parsedBytes = 0;
  const counted = (bytes: Buffer): Buffer => {
    parsedBytes += bytes.length;
    if (parsedBytes <= PARSED_BYTES_MAX) return bytes;
    throw invalid([
      `The dashboard reads at most ${PARSED_BYTES_MAX / 1024} KiB of files. Use "swarmctl stack deploy".`,
    ]);
  };
  const readBytes = (file: string): Buffer => {
    const content = contentOf(file);
    if (content === undefined) throw Object.assign(new Error('it is not attached'), { code: 'ENOENT' });
    return counted(Buffer.from(content, 'base64'));
  };
  const file = { name: `${DIRECTORY}/compose.yml`, bytes: counted(Buffer.from(text)) };
  const read = readStackFile([file], { stack, environment: {}, readBytes });
  if (read.kind === 'problems') throw invalid(read.lines);
  for (const line of [...read.notes, ...read.warnings]) warnings.push(line);
  const order = orderByDependencies(read.services);
  if (!('ordered' in order)) throw invalid([`depends_on: circular dependency (${order.circle.join(' needs ')}).`]);
  // The size is checked after each part, because any number of secrets may name the same attachment.
  let expandedBytes = 0;
  const measured = <T>(part: T): T => {
    expandedBytes += JSON.stringify(part).length;
    if (expandedBytes <= EXPANDED_BYTES_MAX) return part;
    const limit = formatBytes(EXPANDED_BYTES_MAX);
    throw invalid([`The stack's definitions, secrets and configs exceed ${limit}. Use "swarmctl stack deploy".`]);
  };
  for (const part of [...read.services, ...read.networks, ...read.volumes, ...read.variables]) measured(part);
  const files = read.files.map((desired) => measured(withContent(desired, contentOf)));
  const sources = read.services.flatMap(({ spec }) => spec.task.container.mounts.map(({ source }) => source));
  const problems = [
    ...files.flatMap(({ problem }) => problem ?? []),
    ...(sources.some((source) => source.startsWith(DIRECTORY))
      ? ['A bind mount has a relative source, and a pasted file has no directory. Use an absolute path.']
      : []),
    ...(read.hostMounts.some(({ pin, policy }) => (pin ?? policy) !== undefined)
      ? ['The dashboard cannot apply x-pin or x-backup to a bind mount. Use "swarmctl stack deploy".']
      : []),
    ...(read.builds.length > 0
      ? ['The dashboard cannot build images. Remove "build", or use "swarmctl stack deploy --build".']
      : []),
  ];
  if (problems.length > 0) throw invalid(problems);
  const desired = { networks: read.networks, volumes: read.volumes, files, services: order.ordered };
  const isSmall = JSON.stringify(read.config).length <= EXPANDED_BYTES_MAX;
  return { stack: { stack, prune, desired }, variables: read.variables, ...(isSmall && { file: read.config }) };
}

function withContent(
  { kind, annotations, content, templateDriver }: DesiredFile,
  contentOf: (file: string) => string | undefined,
): StackRequest['desired']['files'][number] & { readonly problem: string | undefined } {
  const data = 'text' in content ? Buffer.from(content.text).toString('base64') : contentOf(content.path);
  const spec = { annotations, data: data ?? '', ...(templateDriver === undefined ? {} : { templateDriver }) };
  const subject = `The ${kind} "${annotations.name}"`;
  if (data === undefined && 'path' in content) {
    const file = path.basename(content.path);
    if (kind === 'secret') return { kind, spec, missingFile: file, problem: undefined };
    return { kind, spec, problem: `${subject} needs the file ${file}. Attach it.` };
  }
  const found = kind === 'secret' ? validateSecretSpec(spec) : validateConfigSpec(spec);
  return { kind, spec, problem: found.length === 0 ? undefined : `${subject} is invalid: ${describeProblems(found)}` };
}

function invalid(messages: readonly string[]): DeployError {
  return new DeployError(messages.map((message) => ({ kind: 'invalid', message })));
}
