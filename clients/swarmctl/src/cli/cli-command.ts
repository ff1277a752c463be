import { Command, type Option, type ParseOptionsResult } from 'commander';

/** One occurrence of a flag: its text, or whether it turns a switch on. */
export interface GivenFlag {
  readonly option: Option;
  readonly value: string | boolean;
}

/** A command that records its flags, and also reads switches as Docker does: `--detach=false`, `--tty=true`. */
export class CliCommand extends Command {
  private leavesArgumentsAlone = false;
  private readonly given: GivenFlag[] = [];

  /** Every flag on the command line, in order, including those that a later one has overridden. */
  get givenFlags(): readonly GivenFlag[] {
    return this.given;
  }

  override addOption(option: Option): this {
    this.on(`option:${option.name()}`, (text: string | undefined) => {
      this.given.push({ option, value: text ?? !option.negate });
    });
    return super.addOption(option);
  }

  override createCommand(name?: string): Command {
    return new CliCommand(name);
  }

  override passThroughOptions(passThrough = true): this {
    this.leavesArgumentsAlone = passThrough;
    return super.passThroughOptions(passThrough);
  }

  override parseOptions(args: string[]): ParseOptionsResult {
    const switchedOff = new Set<Option>();
    const parsed = super.parseOptions(this.withoutSwitchValues(args, switchedOff));
    for (const option of switchedOff) {
      this.given.push({ option, value: false });
      this.setOptionValue(option.attributeName(), undefined);
    }
    return parsed;
  }

  /** Adds to `switchedOff` the switches that have no --no- form and whose last value is false. */
  private withoutSwitchValues(args: readonly string[], switchedOff: Set<Option>): string[] {
    const plain: string[] = [];
    for (let index = 0; index < args.length; index += 1) {
      const arg = args[index] ?? '';
      // What follows belongs to a subcommand, or to a container.
      const isEnd = arg === '--' || (!arg.startsWith('-') && (this.leavesArgumentsAlone || this.commands.length > 0));
      if (isEnd) return [...plain, ...args.slice(index)];
      const words = this.plainSwitch(arg);
      const option = this.find(arg.split('=', 1)[0] ?? '');
      if (option !== undefined && words.length === 0) switchedOff.add(option);
      else if (option !== undefined) switchedOff.delete(option);
      plain.push(...words);
      // The next argument is this option's value, whatever it looks like.
      if (this.find(arg)?.required === true && index + 1 < args.length) plain.push(args[(index += 1)] ?? '');
    }
    return plain;
  }

  /** The argument; a switch with a value becomes the same without one, its opposite, or nothing. */
  private plainSwitch(arg: string): readonly string[] {
    const [, name = '', given = ''] = /^--([^=]+)=(true|false|1|0)$/.exec(arg) ?? [];
    if (name === '' || this.find(`--${name}`)?.isBoolean() !== true) return [arg];
    if (given === 'true' || given === '1') return [`--${name}`];
    return this.find(`--no-${name}`) === undefined ? [] : [`--no-${name}`];
  }

  private find(flag: string): Option | undefined {
    return this.options.find(({ long, short }) => long === flag || short === flag);
  }
}
