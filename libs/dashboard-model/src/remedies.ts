// The managers' messages name commands. Where the dashboard has a button for one, it links to that instead.

/** Each command, in which NAME is its subject and WORD any other argument; the button; and the path of its view. */
const BUTTONS = [
  ['volume move NAME WORD', 'Move', '/volumes/NAME'],
  ['volume backup NAME', 'Back up', '/volumes/NAME'],
  ['volume backups NAME', 'Backups', '/volumes/NAME'],
  ['volume verify NAME', 'Verify', '/volumes/NAME'],
  ['volume restore NAME( --node WORD)?', 'Restore', '/volumes/NAME'],
  ['volume restore --undo NAME', 'Undo restore', '/volumes/NAME'],
  ['volume cancel NAME', 'Stop', '/volumes/NAME'],
  ['volume rm --node WORD NAME', 'Remove', '/volumes/NAME'],
  ['stack history NAME', 'Revisions', '/stacks/NAME/revisions'],
  ['stack rollback NAME', 'Roll back', '/stacks/NAME/revisions'],
  ['stack backups NAME', 'Backups', '/stacks/NAME/backups'],
  ['stack verify NAME', 'Verify', '/stacks/NAME/backups'],
  ['stack restore --undo NAME', 'Undo restore', '/stacks/NAME/backups'],
  ['service logs NAME', 'Logs', '/services/NAME/logs'],
  ['service scale NAME=WORD', 'Scale', '/services/NAME'],
  ['service update --force NAME', 'Restart', '/services/NAME'],
  ['service update --promote NAME', 'Promote', '/services/NAME'],
  ['node update --availability active NAME', 'Activate', '/nodes/NAME'],
  ['route ls', 'Routes', '/routes'],
] as const;

const MATCHERS = BUTTONS.map(([command, label, path]) => {
  const source = command.replace('NAME', '(?<name>\\w[\\w.-]*)').replace('WORD', '[\\w.-]+');
  return { pattern: new RegExp(`^"swarmctl ${source}"$`), label, path };
});

interface RemedyLink {
  readonly label: string;
  readonly href: string;
  readonly command: string;
}

/** Splits a message into text and links: 'run "swarmctl volume cancel db"' becomes "choose" and a link "Stop". */
export function linkRemedies(message: string): readonly (string | RemedyLink)[] {
  const parts = message.split(/("swarmctl [^"]*")/).map((part) => linkOf(part) ?? part);
  return parts.map((part, at) =>
    typeof part === 'string' && typeof parts[at + 1] === 'object'
      ? part.replace(/\bRun $/, 'Choose ').replace(/\brun $/, 'choose ')
      : part,
  );
}

function linkOf(quoted: string): RemedyLink | undefined {
  for (const { pattern, label, path } of MATCHERS) {
    const found = pattern.exec(quoted);
    if (found) return { label, href: path.replace('NAME', found.groups?.['name'] ?? ''), command: quoted.slice(1, -1) };
  }
  return undefined;
}
