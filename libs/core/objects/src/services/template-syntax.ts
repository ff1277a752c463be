/** What a placeholder stands for, taken apart. */
export type TemplateExpression =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'field'; readonly name: string }
  /** A label of the service. One that must be there is asked for as a field, another one by `index`. */
  | { readonly kind: 'label'; readonly name: TemplateExpression; readonly isRequired: boolean }
  | { readonly kind: 'call'; readonly name: string; readonly values: readonly TemplateExpression[] };

export type TemplatePart =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'value'; readonly value: TemplateExpression }
  | {
      readonly kind: 'choice';
      readonly condition: TemplateExpression;
      readonly then: readonly TemplatePart[];
      readonly otherwise: readonly TemplatePart[];
    };

/** The words that may stand in a template. */
export interface TemplateVocabulary {
  readonly fields: { has(name: string): boolean };
  /** Functions, by the least number of values that each takes and the greatest. */
  readonly functions: { get(name: string): { readonly least: number; readonly most: number } | undefined };
}

/** A template taken apart; or the first placeholder in it that means nothing, as it was written. */
export type ParsedTemplate = { readonly parts: readonly TemplatePart[] } | { readonly problem: string };

const LABELS = '.Service.Labels';
/** Choices within choices; and the parentheses and pipes around one value. */
const DEPTH_MAX = 50;

/** One placeholder, from its braces on. A text in it may hold braces. Dashes take away the blanks beside it. */
const PLACEHOLDER = /\{\{(-?)((?:"(?:[^"\\\n]|\\.)*"|`[^`]*`|[^"`{}])*?)(-?)\}\}/y;
const TOKEN = /\s*(?:("(?:[^"\\\n]|\\.)*"|`[^`]*`)|(\.[A-Za-z_][\w.]*)|([A-Za-z_]\w*)|([()|]))/y;

interface Placeholder {
  readonly written: string;
  readonly tokens: readonly Token[];
}

interface Token {
  readonly kind: 'text' | 'field' | 'word' | 'mark';
  readonly text: string;
}

/** Thrown and caught in here: what was written means nothing. */
class Meaningless extends Error {
  readonly written: string;

  constructor(written: string) {
    super();
    this.written = written;
  }
}

/**
 * Takes apart what Docker Swarm calls templates: the part of Go's text/template that people use there. There are texts,
 * fields, calls of functions, parentheses, pipes, and if, else and end; no variables and no loops.
 */
export function parseTemplate(text: string, vocabulary: TemplateVocabulary): ParsedTemplate {
  try {
    return { parts: new BlockParser(cutUp(text), vocabulary).parse() };
  } catch (error) {
    if (error instanceof Meaningless) return { problem: error.written };
    throw error;
  }
}

/** Plain texts and placeholders in turn. */
function cutUp(text: string): readonly (string | Placeholder)[] {
  const pieces: (string | Placeholder)[] = [];
  let end = 0;
  let isTrimmed = false;
  for (let start = text.indexOf('{{'); start >= 0; start = text.indexOf('{{', end)) {
    PLACEHOLDER.lastIndex = start;
    const found = PLACEHOLDER.exec(text);
    if (found === null) throw new Meaningless('{{');
    const [written, before, inner = '', after] = found;
    const plain = text.slice(end, start);
    const begun = isTrimmed ? plain.trimStart() : plain;
    pieces.push(before === '' ? begun : begun.trimEnd(), { written, tokens: readTokens(inner, written) });
    isTrimmed = after !== '';
    end = start + written.length;
  }
  const rest = text.slice(end);
  pieces.push(isTrimmed ? rest.trimStart() : rest);
  return pieces;
}

function readTokens(inner: string, written: string): readonly Token[] {
  const tokens: Token[] = [];
  const text = inner.trimEnd();
  for (TOKEN.lastIndex = 0; TOKEN.lastIndex < text.length; ) {
    const found = TOKEN.exec(text);
    if (found === null) throw new Meaningless(written);
    const [, quoted, field, word, mark = ''] = found;
    if (quoted !== undefined) tokens.push({ kind: 'text', text: unquote(quoted, written) });
    else if (field !== undefined) tokens.push({ kind: 'field', text: field });
    else if (word !== undefined) tokens.push({ kind: 'word', text: word });
    else tokens.push({ kind: 'mark', text: mark });
  }
  if (tokens.length === 0) throw new Meaningless(written);
  return tokens;
}

function unquote(quoted: string, written: string): string {
  if (quoted.startsWith('`')) return quoted.slice(1, -1);
  try {
    return JSON.parse(quoted) as string;
  } catch {
    throw new Meaningless(written);
  }
}

/** Reads texts, placeholders and choices, each choice with what is in it. */
class BlockParser {
  private readonly pieces: readonly (string | Placeholder)[];
  private readonly vocabulary: TemplateVocabulary;
  private at = 0;
  private depth = 0;

  constructor(pieces: readonly (string | Placeholder)[], vocabulary: TemplateVocabulary) {
    this.pieces = pieces;
    this.vocabulary = vocabulary;
  }

  parse(): readonly TemplatePart[] {
    const parts = this.block();
    const rest = this.placeholder;
    if (rest !== undefined) throw new Meaningless(rest.written);
    return parts;
  }

  /** The placeholder that it has come to, if it is one. */
  private get placeholder(): Placeholder | undefined {
    const piece = this.pieces[this.at];
    return typeof piece === 'string' ? undefined : piece;
  }

  /** To the end of the text, or to an `else` or `end` that belongs to what is around. */
  private block(): readonly TemplatePart[] {
    const parts: TemplatePart[] = [];
    for (let piece = this.pieces[this.at]; piece !== undefined; piece = this.pieces[this.at]) {
      if (typeof piece === 'string') {
        if (piece !== '') parts.push({ kind: 'text', text: piece });
        this.at += 1;
      } else if (isWord(piece, 'if')) parts.push(this.choice(piece, 1));
      else if (isWord(piece, 'else') || isWord(piece, 'end')) break;
      else {
        parts.push({ kind: 'value', value: new ExpressionParser(piece, 0, this.vocabulary).parse() });
        this.at += 1;
      }
    }
    return parts;
  }

  /** From an `if` to behind its `end`. The condition begins at this token: after "if", or after "else if". */
  private choice(opening: Placeholder, token: number): TemplatePart {
    this.depth += 1;
    if (this.depth > DEPTH_MAX) throw new Meaningless(opening.written);
    const condition = new ExpressionParser(opening, token, this.vocabulary).parse();
    this.at += 1;
    const then = this.block();
    const turn = this.placeholder;
    if (turn === undefined) throw new Meaningless(opening.written);
    let otherwise: readonly TemplatePart[] = [];
    if (isWord(turn, 'else') && turn.tokens[1]?.kind === 'word' && turn.tokens[1].text === 'if')
      otherwise = [this.choice(turn, 2)];
    else {
      if (isWord(turn, 'else')) {
        if (turn.tokens.length > 1) throw new Meaningless(turn.written);
        this.at += 1;
        otherwise = this.block();
      }
      const end = this.placeholder;
      if (end === undefined) throw new Meaningless(opening.written);
      if (!isWord(end, 'end') || end.tokens.length > 1) throw new Meaningless(end.written);
      this.at += 1;
    }
    this.depth -= 1;
    return { kind: 'choice', condition, then, otherwise };
  }
}

function isWord({ tokens }: Placeholder, word: string): boolean {
  return tokens[0]?.kind === 'word' && tokens[0].text === word;
}

/** Reads one pipeline: `index .Service.Labels "tier" | join "-" .Service.Name`. */
class ExpressionParser {
  private readonly placeholder: Placeholder;
  private readonly vocabulary: TemplateVocabulary;
  private at: number;
  private depth = 0;

  constructor(placeholder: Placeholder, start: number, vocabulary: TemplateVocabulary) {
    this.placeholder = placeholder;
    this.at = start;
    this.vocabulary = vocabulary;
  }

  parse(): TemplateExpression {
    const value = this.pipeline();
    if (this.present !== undefined) throw this.meaningless();
    return value;
  }

  private get present(): Token | undefined {
    return this.placeholder.tokens[this.at];
  }

  private meaningless(): Meaningless {
    return new Meaningless(this.placeholder.written);
  }

  /** What stands before a pipe is the last value of the function behind it. */
  private pipeline(): TemplateExpression {
    let value = this.command([]);
    const { depth } = this;
    while (this.takeMark('|')) {
      this.depth += 1;
      if (this.depth > DEPTH_MAX) throw this.meaningless();
      value = this.command([value]);
    }
    this.depth = depth;
    return value;
  }

  private command(piped: readonly TemplateExpression[]): TemplateExpression {
    const first = this.present;
    if (first?.kind !== 'word') {
      if (piped.length > 0) throw this.meaningless();
      return this.operand();
    }
    this.at += 1;
    if (first.text === 'index') return this.label(piped);
    const values: TemplateExpression[] = [];
    while (this.present !== undefined && !/^[)|]$/.test(this.markHere())) values.push(this.operand());
    values.push(...piped);
    const known = this.vocabulary.functions.get(first.text);
    if (known === undefined || values.length < known.least || values.length > known.most) throw this.meaningless();
    return { kind: 'call', name: first.text, values };
  }

  private label(piped: readonly TemplateExpression[]): TemplateExpression {
    if (this.present?.text !== LABELS) throw this.meaningless();
    this.at += 1;
    return { kind: 'label', name: piped[0] ?? this.operand(), isRequired: false };
  }

  private operand(): TemplateExpression {
    const token = this.present;
    this.at += 1;
    if (token?.kind === 'text') return { kind: 'text', text: token.text };
    if (token?.kind === 'field') return this.field(token.text);
    this.depth += 1;
    if (token?.text !== '(' || this.depth > DEPTH_MAX) throw this.meaningless();
    const value = this.pipeline();
    if (!this.takeMark(')')) throw this.meaningless();
    this.depth -= 1;
    return value;
  }

  private field(name: string): TemplateExpression {
    if (this.vocabulary.fields.has(name)) return { kind: 'field', name };
    const label = name.startsWith(`${LABELS}.`) ? name.slice(LABELS.length + 1) : '';
    if (!/^\w+$/.test(label)) throw this.meaningless();
    return { kind: 'label', name: { kind: 'text', text: label }, isRequired: true };
  }

  private markHere(): string {
    return this.present?.kind === 'mark' ? this.present.text : '';
  }

  private takeMark(mark: string): boolean {
    if (this.markHere() !== mark) return false;
    this.at += 1;
    return true;
  }
}
