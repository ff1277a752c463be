/** Picks out what a service's tasks warn of, once, and leaves out what the command has already said. */
export class TaskWarnings {
  private readonly said: readonly string[];
  private readonly seen = new Set(['']);

  /** `printed` has the command's earlier warnings, in the form of `serviceWarningsOf`. */
  constructor(serviceName: string, printed: readonly string[]) {
    const prefix = `service ${serviceName}: `;
    this.said = printed.map((one) => (one.startsWith(prefix) ? one.slice(prefix.length) : one));
  }

  newIn(warnings: readonly string[]): readonly string[] {
    // A node joins several warnings with semicolons.
    const unsaid = (warning: string): string =>
      this.said.reduce((rest, one) => rest.replace(one, ''), warning).replace(/^; |; $/g, '');
    const fresh = [...new Set(warnings.map(unsaid))].filter((warning) => !this.seen.has(warning));
    for (const warning of fresh) this.seen.add(warning);
    return fresh;
  }
}
