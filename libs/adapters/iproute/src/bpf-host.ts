import { readFile, rm } from 'node:fs/promises';
import type { CommandResult, CommandRunner } from '@skep/ports';
import { HostNetworkError, isProgramMissing } from './iproute-host.ts';
import { type AttachedProgram, findControlGroup, parseAttached, parseEntries } from './parse-bpf.ts';

/** A batch of 1 000 services takes 0.1 s, a compilation 0.2 s. */
const COMMAND_TIMEOUT_MS = 10_000;

/** Programs and maps of one object file, by name, with the kernel's numbers for them. */
export interface LoadedObject {
  readonly programs: ReadonlyMap<string, number>;
  readonly maps: ReadonlyMap<string, number>;
}

/**
 * BPF programs on the cgroups of containers, by way of `bpftool`. Needs CAP_SYS_ADMIN and CAP_NET_ADMIN, and cgroup v2,
 * which may stand beside v1. Whatever it can't do is a HostNetworkError that says why in a sentence.
 */
export class BpfHost {
  private readonly commands: CommandRunner;

  constructor(commands: CommandRunner) {
    this.commands = commands;
  }

  /** Runs a script that compiles to the file it is given. */
  async compile(script: string, object: string, signal: AbortSignal): Promise<void> {
    const result = await this.commands.run(['sh', script, object], { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code === 0) return;
    // What a shell says of a program that it can't find.
    if (result.code !== 127) throw failureOf('clang', result);
    throw new HostNetworkError('refused', 'The program clang (Debian package clang) is not installed here.');
  }

  /** Loads an object file and keeps it in the kernel by a directory of bpffs, which is replaced. */
  async load(
    object: string,
    directory: string,
    names: { readonly programs: readonly string[]; readonly maps: readonly string[] },
    signal: AbortSignal,
  ): Promise<LoadedObject> {
    await this.unload(directory);
    const answers = await this.batch(
      [
        `prog loadall ${object} ${directory} pinmaps ${directory}`,
        ...names.programs.map((name) => `prog show pinned ${directory}/${name}`),
        ...names.maps.map((name) => `map show pinned ${directory}/${name}`),
      ],
      signal,
    );
    const ids = answers.slice(1).map((answer) => (answer as { readonly id: number }).id);
    const number = (list: readonly string[], first: number): Map<string, number> =>
      new Map(list.map((name, index) => [name, ids[first + index] ?? 0]));
    return { programs: number(names.programs, 0), maps: number(names.maps, names.programs.length) };
  }

  /** Lets go of what was loaded. Programs that are attached somewhere stay until they are detached. */
  async unload(directory: string): Promise<void> {
    await rm(directory, { recursive: true, force: true });
  }

  /** Runs bpftool's commands in their order, and gives the answer of each. The first that fails ends it. */
  async batch(lines: readonly string[], signal: AbortSignal): Promise<unknown[]> {
    if (lines.length === 0) return [];
    const input = `${lines.join('\n')}\n`;
    const argv = ['bpftool', '-j', 'batch', 'file', '-'] as const;
    let result: CommandResult;
    try {
      result = await this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal, input });
    } catch (error) {
      if (!isProgramMissing(error)) throw error;
      throw new HostNetworkError('refused', 'The program bpftool (Debian package bpftool) is not installed here.');
    }
    if (result.code !== 0) throw failureOf('bpftool', result);
    return (JSON.parse(result.stdout) as { readonly output: unknown }[]).map(({ output }) => output);
  }

  /** Key -> value of a map, as bpftool writes bytes: "0a 00 09 02". */
  async entries(map: number, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const [answer] = await this.batch([`map dump id ${map}`], signal);
    return parseEntries(answer);
  }

  /** The programs on all cgroups of the machine. */
  async attached(signal: AbortSignal): Promise<readonly AttachedProgram[]> {
    const [answer] = await this.batch(['cgroup tree'], signal);
    return parseAttached(answer);
  }

  /**
   * Directory of the cgroup that a container has for itself; undefined when its process has ended. Never one that it
   * shares with others.
   */
  async controlGroup(pid: number, containerId: string): Promise<string | undefined> {
    const mounts = await readFile('/proc/self/mountinfo', 'utf8');
    let groups: string;
    try {
      groups = await readFile(`/proc/${pid}/cgroup`, 'utf8');
    } catch {
      return undefined;
    }
    const found = findControlGroup(mounts, groups, containerId);
    if (found.kind === 'none') throw new HostNetworkError('refused', found.problem);
    return found.path;
  }
}

/** bpftool says on its standard output in JSON what went wrong; libbpf writes the kernel's words to the other one. */
function failureOf(program: string, { code, stdout, stderr }: CommandResult): HostNetworkError {
  const said = /"error":"([^"]*)"/.exec(stdout)?.[1] ?? '';
  const last = stderr.trim().split('\n').at(-1) ?? '';
  const words = [said, last].filter((one) => one !== '').join('; ') || 'no output';
  return new HostNetworkError('refused', `${program} exited with code ${code}: ${words.slice(0, 500)}`);
}
