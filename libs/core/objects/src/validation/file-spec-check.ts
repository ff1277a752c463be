import type { Annotations, ConfigSpec, SecretSpec } from '@skep/contracts';
import type { FileKind } from '../services/container-files.ts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';
import { checkLabels } from './text-check.ts';

/** Bytes that a secret or config may hold: those of Docker Swarm, less than 500 KiB and at most 1000 KiB. */
export const FILE_BYTES_MAX = { secret: 500 * 1024 - 1, config: 1000 * 1024 } as const satisfies Record<
  FileKind,
  number
>;

/** What Docker calls templates in the language of Go, of which Skep fills in the placeholders. */
export const TEMPLATE_DRIVER = 'golang';

const NAME_LENGTH_MAX = 64;
const NAME = /^[a-zA-Z0-9_.-]+$/;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** What is wrong with a new secret. What it holds is in no problem's text. */
export function validateSecretSpec(spec: SecretSpec): readonly SpecProblem[] {
  return checkFile('secret', spec);
}

/** See validateSecretSpec. */
export function validateConfigSpec(spec: ConfigSpec): readonly SpecProblem[] {
  return checkFile('config', spec);
}

/** What is wrong with the name and the labels alone, for who has no data. */
export function validateFileAnnotations(annotations: Annotations): readonly SpecProblem[] {
  const list = new ProblemList();
  checkAnnotations(list, annotations);
  return list.problems;
}

function checkFile(kind: FileKind, spec: SecretSpec | ConfigSpec): readonly SpecProblem[] {
  const { annotations, data, templateDriver } = spec;
  const list = new ProblemList();
  checkAnnotations(list, annotations);
  const isDriver = templateDriver === undefined || templateDriver === TEMPLATE_DRIVER;
  list.check(isDriver, 'templateDriver', templateDriver, TEMPLATE_DRIVER);
  if (data.length % 4 !== 0 || !BASE64.test(data)) {
    list.add('data', '(not Base64)', 'Base64, with padding');
    return list.problems;
  }
  const bytes = base64Bytes(data);
  const max = FILE_BYTES_MAX[kind];
  list.check(bytes > 0 && bytes <= max, 'data', `${bytes} bytes`, `1 to ${max} bytes`);
  return list.problems;
}

function checkAnnotations(list: ProblemList, { name, labels }: Annotations): void {
  const isName = name.length <= NAME_LENGTH_MAX && NAME.test(name) && !/^\.{1,2}$/.test(name);
  list.check(isName, 'annotations.name', name, `1 to ${NAME_LENGTH_MAX} letters, digits, "-", "_" and "."`);
  checkLabels(list, 'annotations.labels', labels);
}

/** How many bytes a text in Base64, with padding, stands for. */
export function base64Bytes(text: string): number {
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  return (text.length / 4) * 3 - padding;
}
