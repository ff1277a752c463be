import { DeployError, findLostVariables, findMissingVolumes, type Problem, type StackRequest } from '@skep/deploy';
import { isBuildName, withImageId } from '@skep/objects';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import type { ImageFlags } from '../../registry/image-flags.ts';
import { readFiles } from '../apply/apply-files.ts';
import { imageResolver, rethrowProblems } from '../apply/deploy-shell.ts';
import { findStoredBuildSecrets } from './build-stored-secrets.ts';
import { buildImages, findBuiltImages } from './stack-images.ts';
import type { StackInput } from './stack-input.ts';
import type { MountedStack, MountFlags } from './stack-mounts.ts';

export interface RequestFlags extends ImageFlags, MountFlags {
  readonly prune?: boolean;
  readonly build?: boolean;
}

/** Does the work that needs the disk or the Docker API. Its problems go into the request. */
export async function toStackRequest(
  connection: Connection,
  given: StackInput,
  flags: RequestFlags,
  terminal: Terminal,
): Promise<StackRequest & Pick<MountedStack, 'findLateConflicts'> & { readonly file: StackInput['config'] }> {
  const refuse = (problems: readonly Problem[]): void => {
    if (problems.length > 0) rethrowProblems(flags.isPlan ? 'plan' : 'deploy')(new DeployError(problems));
  };
  // Checked before building, or an image built without a variable's value would get the build's name.
  refuse(await findLostVariables(connection.control, connection.stacks, { ...given, file: given.config }));
  const { input, ...mounted }: MountedStack =
    given.hostMounts.length > 0 || flags.overwrite
      ? await (await import('./stack-mounts.ts')).planMounts(connection, given, flags, terminal)
      : { input: given, problems: [] };
  // The specs are incomplete, and a build would only delay the answer.
  refuse(mounted.problems);
  const { stack, defined } = input;
  const { files, problems } = await readFiles(defined.files, terminal, { mayLackSecrets: true });
  const missingVolumes = await findMissingVolumes(connection.volumePins, defined.services, (one) =>
    warn(terminal, one),
  );
  warn(terminal, ...(await findStoredBuildSecrets(connection.control, input)));
  const built =
    flags.build === true
      ? await buildImages(connection, input, terminal, { isQuiet: flags.quiet === true, isPlan: flags.isPlan === true })
      : await findBuiltImages(connection, input, terminal);
  // A plan can show a service whose image has yet to be built.
  const needsImages = flags.isPlan !== true || flags.build === true;
  if (!needsImages) warn(terminal, ...built.problems.map(({ message }) => message));
  const resolveInRegistry = imageResolver(connection, flags, terminal);
  return {
    stack,
    file: input.config,
    prepare: mounted.prepare,
    findLateConflicts: mounted.findLateConflicts,
    desired: { ...defined, files },
    onNotice: (text) => printLine(terminal.err, text),
    prune: flags.prune === true,
    problems: [...problems, ...missingVolumes, ...(needsImages ? built.problems : [])],
    resolveImage: async (service, current) => {
      const { spec } = service;
      const image = built.images.get(spec.annotations.name);
      const pinnedId = current?.spec.task.container.imageId;
      // The service already runs this build under its plain name.
      const isRunning = flags.build !== true && pinnedId !== undefined && isBuildName(image ?? '', pinnedId);
      if (image === undefined || isRunning) return resolveInRegistry(service, current);
      const named = { ...spec, task: { ...spec.task, container: { ...spec.task.container, image } } };
      // With an empty ID, the leader keeps the service's image if this one was rolled back.
      return { ...service, spec: flags.build === true ? named : withImageId(named, '') };
    },
  };
}
