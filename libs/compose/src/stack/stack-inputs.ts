import { homedir } from 'node:os';
import path from 'node:path';
import type { DocumentPath } from '../document-path.ts';
import type { Project } from '../load/load-project.ts';
import { codeOf, type ReadBytes, refuseUnreadable } from '../load/project-files.ts';
import type { UsedVariables } from '../load/used-variables.ts';
import { decodeText } from '../source/decode.ts';
import { parseEnvFile } from '../source/env-file.ts';
import { orRefused, type Refused } from '../source/refusal.ts';
import { type Lookup, lookupIn, passedThrough } from '../source/variables.ts';
import type { Environment } from '../values/container-value.ts';
import { type ComposeService, toList } from './stack-document.ts';
import type { Report } from './stack-report.ts';

/** What definitions can refer to outside the Compose files: variables, paths and other files. */
export class StackInputs {
  readonly environment: Environment;
  readonly variable: Lookup;
  private readonly directory: string;
  private readonly readBytes: ReadBytes;
  private readonly used: UsedVariables;

  constructor({ environment, directory, variables }: Project, readBytes: ReadBytes) {
    this.environment = environment;
    this.variable = lookupIn(environment);
    this.directory = directory;
    this.readBytes = readBytes;
    this.used = variables;
  }

  /** The value for a name that has none under `at`. */
  passThrough(name: string, at: DocumentPath, report: Report): string | undefined {
    const given = this.variable(name);
    this.used.add([passedThrough(name, given, report.place([...at, name], 'key'))], settingOf(report, at[0]));
    return given;
  }

  /** The absolute form of a path, in which `~` is the user's home directory. */
  resolve(given: string): string {
    if (!/^~(\/|$)/.test(given)) return path.resolve(this.directory, given);
    return path.join(this.variable('HOME') ?? homedir(), given.slice(1));
  }

  readText(name: string, at: DocumentPath, report: Report): string | undefined {
    const bytes = this.read(name, true, at, report);
    if (bytes === undefined) return undefined;
    const decoded = orRefused(() => ({ text: decodeText({ name, bytes }) }));
    return accepted(decoded, report)?.text;
  }

  /** A later file overrides an earlier one. Values can refer to project variables, `own` and earlier files. */
  readVariables(
    key: 'env_file' | 'label_file',
    given: ComposeService['env_file'],
    own: ReadonlyMap<string, string | null>,
    report: Report,
  ): ReadonlyMap<string, string> {
    const variables = new Map<string, string>();
    const lookup: Lookup = (name) => this.variable(name) ?? own.get(name) ?? variables.get(name);
    const setting = settingOf(report, key === 'env_file' ? 'environment' : 'labels');
    toList(given).forEach((item, index) => {
      const file = typeof item === 'string' ? { path: item } : item;
      const name = this.resolve(file.path);
      const bytes = this.read(name, file.required ?? true, [key, index], report);
      const parsed = bytes && accepted(parseEnvFile(bytes, name, { format: file.format, lookup }), report);
      this.used.add(parsed?.uses ?? [], setting);
      if (key === 'env_file' && file.required === false) {
        const filled = [...(parsed?.variables.values() ?? [])].some(Boolean) ? 'value' : 'empty';
        this.used.all.push({
          name: `./${path.relative(this.directory, name).replaceAll(path.sep, '/')}`,
          state: bytes === undefined ? 'unset' : filled,
          ...{ place: report.place([key, index]), text: '', path: setting, isFile: true },
        });
      }
      for (const warning of parsed?.warnings ?? []) report.findings.warnings.push(warning);
      for (const [variable, text] of parsed?.variables ?? []) variables.set(variable, text);
    });
    return variables;
  }

  private read(name: string, isRequired: boolean, at: DocumentPath, report: Report): Uint8Array | undefined {
    try {
      return this.readBytes(name);
    } catch (error) {
      if (!isRequired && codeOf(error) === 'ENOENT') return undefined;
      return accepted<never>(
        orRefused(() => refuseUnreadable({ name, place: report.place(at) }, error)),
        report,
      );
    }
  }
}

function settingOf({ base }: Report, key: DocumentPath[number] = ''): readonly string[] {
  return [...base, key].map(String);
}

function accepted<T extends object>(result: T | Refused, report: Report): T | undefined {
  if (!('problems' in result)) return result;
  report.findings.problems.push(...result.problems);
  return undefined;
}
