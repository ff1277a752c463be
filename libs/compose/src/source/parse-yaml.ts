import { Composer, type CST, type Document, LineCounter, Parser } from 'yaml';
import { decodeText, type SourceBytes } from './decode.ts';
import { lex, openQuoteBefore, spendOnTokens } from './lexer.ts';
import { type Budget, checkDepth, DEPTH_MAX } from './limits.ts';
import { refuse, startOf } from './refusal.ts';
import type { Finding, Place, SourceNode } from './source-node.ts';
import { TreeBuilder } from './tree-builder.ts';

/** The non-empty documents of a file, and the problems that did not stop the parser, such as duplicate keys. */
export interface ParsedYaml {
  readonly documents: readonly SourceNode[];
  readonly problems: readonly Finding[];
}

type Locate = (offset: number) => Place;

/** Decodes and parses a file. Throws a Refusal if it is not YAML or passes a limit. */
export function parseYaml(file: SourceBytes, budget: Budget): ParsedYaml {
  budget.spend('files', 1, startOf(file.name));
  const text = decodeText(file);
  spendOnTokens(text, file.name, budget);
  const lines = new LineCounter();
  const locate: Locate = (offset) => {
    const { line, col } = lines.linePos(offset);
    return { file: file.name, line, column: col };
  };
  const problems: Finding[] = [];
  const documents: SourceNode[] = [];
  for (const { contents } of compose(text, lines, locate)) {
    const root = new TreeBuilder(locate, budget, problems).build(contents);
    if (root.kind !== 'scalar' || root.written !== 'null' || root.text !== '') documents.push(root);
  }
  return { documents, problems };
}

function* parse(text: string, lines: LineCounter, locate: Locate): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  for (const lexeme of lex(text)) {
    for (const token of parser.next(lexeme)) {
      if (token.type === 'error') refuseSyntax(text, locate, token.offset, token.message);
      yield token;
    }
    // Besides the open collections, the stack holds the document and the current scalar.
    if (parser.stack.length > DEPTH_MAX) checkDepth(parser.stack.length - 2, locate(parser.offset));
  }
  yield* parser.end();
}

function* compose(text: string, lines: LineCounter, locate: Locate): Generator<Document.Parsed> {
  // TreeBuilder types the scalars, whatever a %YAML directive says, and finds duplicate keys in linear time.
  const composer = new Composer({ schema: 'failsafe', resolveKnownTags: false, merge: false, uniqueKeys: false });
  let first: { readonly offset: number; readonly message: string } | undefined;
  // The composer's own handler builds an Error for every problem, which takes seconds on a file full of them.
  const onError = (at: number | readonly number[] | CST.Token, code: string, message: string): void => {
    if (code === 'TAG_RESOLVE_FAILED' || code === 'BAD_COLLECTION_TYPE') return;
    // Docker accepts a comment directly after a closing quote or bracket.
    if (code === 'MISSING_CHAR' && typeof at === 'object' && 'type' in at && at.type === 'comment') return;
    first ??= { offset: typeof at === 'number' ? at : 'offset' in at ? at.offset : (at[0] ?? 0), message };
  };
  for (const document of Object.assign<Composer, object>(composer, { onError }).compose(parse(text, lines, locate))) {
    const [error] = document.errors;
    if (error !== undefined) first ??= { offset: error.pos[0], message: error.message };
    if (first !== undefined) break;
    yield document;
  }
  if (first !== undefined) refuseSyntax(text, locate, first.offset, first.message);
}

function refuseSyntax(text: string, locate: Locate, offset: number, message: string): never {
  const start = offset === 0 ? 0 : text.lastIndexOf('\n', offset - 1) + 1;
  const [line = ''] = text.slice(start).split('\n', 1);
  if (line.startsWith('```')) refuse(locate(start), 'invalid YAML: this is a Markdown code fence. Remove the line.');
  const space = line.search(/^ *\u00a0|[:-]\u00a0/) < 0 ? -1 : line.indexOf('\u00a0');
  if (space >= 0) refuse(locate(start + space), 'invalid YAML: this is a non-breaking space. Use an ordinary space.');
  const quote = openQuoteBefore(text, offset);
  if (quote !== undefined) {
    refuse(locate(quote), `invalid YAML: this quoted value runs on to line ${locate(offset).line}. Close the quote.`);
  }
  refuse(locate(offset), `invalid YAML: ${(message.split('\n', 1)[0] ?? '').slice(0, 200).replace(/\.$/, '')}.`);
}
