import type { Command } from 'commander';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

/** What may follow a command, by its place in the tree: "" for the root, "/service/create" for a leaf. */
interface Place {
  readonly path: string;
  readonly words: readonly { readonly word: string; readonly description: string }[];
  /** The command that lists what the first argument names; undefined when it names nothing that is in the cluster. */
  readonly names: string | undefined;
}

/** By the name of an argument, the objects it stands for, and the column of their names. */
const LISTED: Readonly<Record<string, readonly [command: string, column: string]>> = {
  service: ['service', 'Name'],
  'service|task': ['service', 'Name'],
  job: ['job', 'Name'],
  stack: ['stack', 'Name'],
  node: ['node', 'Hostname'],
  network: ['network', 'Name'],
  secret: ['secret', 'Name'],
  config: ['config', 'Name'],
  volume: ['volume', 'Name'],
};

/** A script that completes commands and flags, made from the tree of commands. */
export function completionScript(shell: Shell, program: Command): string {
  const places = placesOf(program, '');
  const name = program.name();
  return { bash: bashScript, zsh: zshScript, fish: fishScript }[shell](name, places);
}

function placesOf(command: Command, path: string): readonly Place[] {
  const subcommands = command.commands.filter((sub) => sub.name() !== 'help');
  const options = [
    ...command.options.filter((option) => !option.hidden),
    { long: '--help', short: '-h', description: 'help' },
  ];
  const words = [
    ...subcommands.map((sub) => ({ word: sub.name(), description: sub.description() })),
    ...command.registeredArguments.flatMap((argument) =>
      (argument.argChoices ?? []).map((word) => ({ word, description: argument.description })),
    ),
    ...options.map((option) => ({ word: option.long ?? option.short ?? '', description: option.description })),
  ];
  const listed = LISTED[command.registeredArguments[0]?.name() ?? ''];
  const names = listed === undefined ? undefined : `${listed[0]} ls --format '{{.${listed[1]}}}'`;
  return [{ path, words, names }, ...subcommands.flatMap((sub) => placesOf(sub, `${path}/${sub.name()}`))];
}

/** Shell lines that walk the words typed so far and leave the place they lead to in `at`. */
function walk(places: readonly Place[], words: string): string {
  const known = places.filter(({ path }) => path !== '').map(({ path }) => path);
  return `  local at= word
  for word in ${words}; do
    case "$at/$word" in
      ${known.join('|')}) at="$at/$word" ;;
    esac
  done`;
}

function candidates(name: string, places: readonly Place[]): string {
  const cases = places.map(({ path, words, names }) => {
    // Asked for only when a name is what may come here: it takes a manager.
    const ask = names === undefined ? '' : `; [[ $typed == -* ]] || candidates+=" $(${name} ${names} 2>/dev/null)"`;
    return `    "${path}") candidates="${words.map(({ word }) => word).join(' ')}"${ask} ;;`;
  });
  return `  local candidates=
  case "$at" in
${cases.join('\n')}
  esac`;
}

function bashScript(name: string, places: readonly Place[]): string {
  return `# bash completion for ${name}
_${name}() {
  local typed="\${COMP_WORDS[COMP_CWORD]}"
${walk(places, '"${COMP_WORDS[@]:1:COMP_CWORD-1}"')}
${candidates(name, places)}
  COMPREPLY=($(compgen -W "$candidates" -- "$typed"))
}
complete -o default -F _${name} ${name}
`;
}

function zshScript(name: string, places: readonly Place[]): string {
  return `#compdef ${name}
_${name}() {
  local typed="$words[CURRENT]"
${walk(places, '"${(@)words[2,CURRENT-1]}"')}
${candidates(name, places)}
  compadd -- \${=candidates}
  _files
}
if [ "$funcstack[1]" = "_${name}" ]; then _${name}; else compdef _${name} ${name}; fi
`;
}

function fishScript(name: string, places: readonly Place[]): string {
  const known = places.filter(({ path }) => path !== '').map(({ path }) => path);
  const conditionOf = (path: string): string => `-n 'test (__${name}_at) = ${quoteFish(path === '' ? '/' : path)}'`;
  const named = places.flatMap(({ path, names }) =>
    names === undefined ? [] : [`complete -c ${name} ${conditionOf(path)} -f -a "(${name} ${names} 2>/dev/null)"`],
  );
  const lines = places.flatMap(({ path, words }) =>
    words.map(({ word, description }) => {
      const what = word.startsWith('--')
        ? `-l ${word.slice(2)}`
        : word.startsWith('-')
          ? `-s ${word.slice(1)}`
          : `-f -a ${word}`;
      return `complete -c ${name} ${conditionOf(path)} ${what} -d ${quoteFish(description)}`;
    }),
  );
  return `# fish completion for ${name}
function __${name}_at
  set -l at ''
  for word in (commandline -opc)[2..-1]
    contains -- "$at/$word" ${known.join(' ')}; and set at "$at/$word"
  end
  test -n "$at"; and echo $at; or echo /
end
${[...lines, ...named].join('\n')}
`;
}

function quoteFish(text: string): string {
  return `"${text.replace(/[\\"$]/g, '\\$&')}"`;
}
