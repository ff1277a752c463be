import { CST, Lexer } from 'yaml';
import { endOf } from './decode.ts';
import { type Budget, TOTALS_MAX } from './limits.ts';

type Rule = 'parseQuotedScalar' | 'parseFlowCollection';
/** Private members of the lexer. The version of the package is pinned, and tests cover their use. */
type LexerInternals = { indentNext: number } & Record<Rule, () => Generator<string, unknown>>;

/** The lexer's markers, which take no room in the text. */
const MARKERS: ReadonlySet<string> = new Set([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]);
/** The start of a token for which the parser builds a node or an entry, besides the marker of an unquoted scalar. */
const NODE_START = /^["'*[{?,-]/;

/** Splits YAML into tokens. As in Docker, the later lines of a quoted value, `[…]` or `{…}` need no indentation. */
export function lex(text: string): Iterable<string> {
  const lexer = new Lexer();
  const internals = lexer as unknown as LexerInternals;
  for (const rule of ['parseQuotedScalar', 'parseFlowCollection'] as const) {
    const strict = internals[rule].bind(lexer);
    internals[rule] = function* lenient() {
      const { indentNext } = internals;
      internals.indentNext = 0;
      const next = yield* strict();
      internals.indentNext = indentNext;
      return next;
    };
  }
  return lexer.lex(text);
}

/** Lexing is cheap, so a file with too much in it is refused before the parser allocates anything. */
export function spendOnTokens(text: string, file: string, budget: Budget): void {
  const [tokensLeft, nodesLeft] = [TOTALS_MAX.tokens - budget.spent.tokens, TOTALS_MAX.nodes - budget.spent.nodes];
  let [tokens, nodes, offset, previous] = [0, 0, 0, ''];
  for (const lexeme of lex(text)) {
    if (lexeme === CST.SCALAR || (previous !== CST.SCALAR && NODE_START.test(lexeme))) nodes++;
    previous = lexeme;
    if (MARKERS.has(lexeme)) continue;
    // The parser splits a multi-line scalar into its lines.
    tokens += lexeme.length > 1 ? endOf(lexeme, file).line : 1;
    if (tokens > tokensLeft || nodes > nodesLeft) break;
    offset += lexeme.length;
  }
  const place = endOf(text.slice(0, offset), file);
  budget.spend('tokens', tokens, place);
  budget.spend('nodes', nodes, place);
}

/** Where a quoted value starts that runs over several lines to the line of an offset: its closing quote may be lost. */
export function openQuoteBefore(text: string, error: number): number | undefined {
  const lineStart = text.lastIndexOf('\n', error - 2);
  let [offset, previous] = [0, ''];
  for (const lexeme of lex(text)) {
    if (offset >= lineStart) break;
    const end = MARKERS.has(lexeme) ? offset : offset + lexeme.length;
    if (end > lineStart && previous !== CST.SCALAR && /^["']/.test(lexeme)) return offset;
    [offset, previous] = [end, lexeme];
  }
  return undefined;
}
