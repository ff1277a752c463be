import path from 'node:path';
import { type DesiredFile, orderByDependencies, readStackFile } from '@skep/compose';
import type { StackFileRequest, StackOutcome } from '@skep/dashboard-model';
import { DeployError, deployStack, type ImageResolver, planStack, type StackRequest } from '@skep/deploy';
import { type Control, pinImage } from '@skep/deploy/control';
import {
  parseImageReference,
  validateConfigSpec,
  validateSecretSpec,
  describeProblems,
  withDefaultTag,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { AnyHandler } from '../api/forwarding.ts';
import type { PageCall, PageHandler } from './page-call.ts';

/** The YAML and env files of one request together. Parsing them holds up the manager's event loop. */
const PARSED_BYTES_MAX = 256 * 1024;
/** Stands for the directory of a file that was pasted. */
const DIRECTORY = '/pasted-stack-file';

type StackCall = PageCall<StackOutcome>;

export const plan: PageHandler<'planStack'> = (request, call) =>
  withStack(request, call, async (control, stack) => ({ plan: await planStack(control, stack) }));

export const deploy: PageHandler<'deployStack'> = (request, call) =>
  withStack(request, call, async (control, stack, warnings) => {
    await deployStack(control, stack, {
      onStep: (step) => void (step.kind === 'warning' && warnings.push(step.message)),
    });
    return {};
  });

async function withStack(
  request: StackFileRequest,
  call: StackCall,
  use: (control: Control, stack: StackRequest, warnings: string[]) => Promise<Pick<StackOutcome, 'plan'>>,
): Promise<void> {
  // An empty plan is refused, and audited, for a role that may not deploy.
  const isViewer = (await call.api.Users.getCaller({}, call.context)).role === 'viewer';
  if (isViewer) await call.api.Control.planChanges({ changes: [] }, call.context);
  checkRequest(request);
  const warnings: string[] = [];
  try {
    const resolveImage = request.pinImages ? { resolveImage: imageResolver(call, warnings) } : {};
    const outcome = await use(controlOf(call), { ...readStack(request, warnings), ...resolveImage }, warnings);
    await call.send({ problems: [], warnings, ...outcome });
  } catch (error) {
    if (!(error instanceof DeployError)) throw error;
    const problems = error.problems.map(({ message }) => message.replaceAll(`${DIRECTORY}/`, ''));
    await call.send({ problems, warnings });
  }
}

function checkRequest({ stack, text, attachments }: Partial<Record<keyof StackFileRequest, unknown>>): void {
  const isAttachment = (one: Readonly<Record<string, unknown>> | null): boolean =>
    typeof one?.['name'] === 'string' && typeof one['content'] === 'string';
  if (typeof text !== 'string' || !Array.isArray(attachments) || !attachments.every(isAttachment)) {
    throw new RpcError('invalid-argument', 'The request needs the text of a stack file, and a list of attachments.');
  }
  if (typeof stack === 'string' && /^[a-z0-9][\w-]*$/i.test(stack)) return;
  throw new RpcError('invalid-argument', 'Invalid stack name. Use only letters, digits, "-" and "_".');
}

/** Only attachments are read, never the manager's own files or environment. Throws DeployError. */
function readStack({ stack, text, attachments, prune }: StackFileRequest, warnings: string[]): StackRequest {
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
  warnings.push(...[...read.notes, ...read.warnings].map((line) => line.replaceAll(`${DIRECTORY}/`, '')));
  const order = orderByDependencies(read.services);
  if (!('ordered' in order)) throw invalid([`depends_on: circular dependency (${order.circle.join(' needs ')}).`]);
  const files = read.files.map((desired) => withContent(desired, contentOf));
  const sources = read.services.flatMap(({ spec }) => spec.task.container.mounts.map(({ source }) => source));
  const problems = [
    ...files.flatMap(({ problem }) => problem ?? []),
    ...(sources.some((source) => source.startsWith(DIRECTORY))
      ? ['A bind mount has a relative source, and a pasted file has no directory. Use an absolute path.']
      : []),
    ...(read.builds.length > 0
      ? ['The dashboard cannot build images. Remove "build", or use "swarmctl stack deploy --build".']
      : []),
  ];
  if (problems.length > 0) throw invalid(problems);
  return { stack, prune, desired: { networks: read.networks, volumes: read.volumes, files, services: order.ordered } };
}

function withContent(
  { kind, annotations, content, templateDriver }: DesiredFile,
  contentOf: (file: string) => string | undefined,
): StackRequest['desired']['files'][number] & { readonly problem: string | undefined } {
  const data = 'text' in content ? Buffer.from(content.text).toString('base64') : contentOf(content.path);
  const spec = { annotations, data: data ?? '', ...(templateDriver === undefined ? {} : { templateDriver }) };
  const subject = `The ${kind} "${annotations.name}"`;
  if (data === undefined && 'path' in content) {
    return { kind, spec, problem: `${subject} needs the file ${path.basename(content.path)}. Attach it.` };
  }
  const found = kind === 'secret' ? validateSecretSpec(spec) : validateConfigSpec(spec);
  return { kind, spec, problem: found.length === 0 ? undefined : `${subject} is invalid: ${describeProblems(found)}` };
}

function imageResolver({ api, context }: StackCall, warnings: string[]): ImageResolver {
  return async (service, current) => {
    const { spec } = service;
    const { image } = spec.task.container;
    if (parseImageReference(image)?.digest !== '') return service;
    const request = { image: withDefaultTag(image), serviceName: spec.annotations.name };
    const found = await api.Images.resolveImage(request, context).catch((error: unknown) => {
      if (!(error instanceof RpcError) || error.code !== 'failed-precondition') throw error;
      warnings.push(`Cannot pin ${image} to a digest: ${error.message}`);
    });
    return { ...service, spec: pinImage(spec, request.image, found?.digest ? found : undefined, current) };
  };
}

/** The Control handlers as a client that calls with the page's rights. */
function controlOf({ api, context }: StackCall): Control {
  const handlers = Object.entries(api.Control as unknown as Readonly<Record<string, AnyHandler>>);
  const methods = handlers.map(([name, run]) => [name, (request: unknown) => run(request, context)]);
  return Object.fromEntries(methods) as Control;
}

function invalid(messages: readonly string[]): DeployError {
  return new DeployError(messages.map((message) => ({ kind: 'invalid', message })));
}
