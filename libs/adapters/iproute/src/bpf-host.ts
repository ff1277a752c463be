import { readFile, rm } from 'node:fs/promises';
import type { CommandResult, CommandRunner } from '@skep/ports';
import { HostNetworkError, isProgramMissing } from './iproute-host.ts';
import { type AttachedProgram, findControlGroup, parseAttached, parseEntries } from './parse-bpf.ts';

/** A batch of 1 000 services takes 0.1 s, a compilation 0.2 s. */
const COMMAND_TIMEOUT_MS = 10_000;

/** The kernel IDs of one object file's programs and maps, by name. */
export interface LoadedObject {
  readonly programs: ReadonlyMap<string, number>;
  readonly maps: ReadonlyMap<string, number>;
}

/**
 * Manages BPF programs on containers' cgroups through `bpftool`. It needs CAP_SYS_ADMIN, CAP_NET_ADMIN and cgroup v2,
 * which may be mounted alongside v1. Failures are HostNetworkErrors with a one-sentence explanation.
 */
export class BpfHost {
  private readonly commands: CommandRunner;

  constructor(commands: CommandRunner) {
    this.commands = commands;
  }

  /** Runs a script that compiles the program into the file `object`. */
  async compile(script: string, object: string, signal: AbortSignal): Promise<void> {
    const result = await this.commands.run(['sh', script, object], { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code === 0) return;
    // 127 is the shell's exit code for a program that it cannot find.
    if (result.code !== 127) throw failureOf('clang', result);
    throw new HostNetworkError('refused', 'The program clang (Debian package clang) is not installed here.');
  }

  /** Loads an object file and pins it in a bpffs directory, replacing what was pinned there. */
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

  /** Unpins what was loaded. Programs that are still attached stay until they are detached. */
  async unload(directory: string): Promise<void> {
    await rm(directory, { recursive: true, force: true });
  }

  /** Runs bpftool commands in order, and returns the output of each. Stops and rejects at the first failure. */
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
   * The directory of a container's own cgroup. Undefined if its process has ended. Rejects if it has only a shared one.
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

/** bpftool reports errors as JSON on stdout, while libbpf writes the kernel's message to stderr. */
function failureOf(program: string, { code, stdout, stderr }: CommandResult): HostNetworkError {
  const reported = /"error":"([^"]*)"/.exec(stdout)?.[1] ?? '';
  const last = stderr.trim().split('\n').at(-1) ?? '';
  const words = [reported, last].filter((one) => one !== '').join('; ') || 'no output';
  return new HostNetworkError('refused', `${program} exited with code ${code}: ${words.slice(0, 500)}`);
}
