import path from 'node:path';
import { anchor } from './markdown.ts';

/** The contents of a repository's files, by their paths from its root. */
export type Files = ReadonlyMap<string, string>;

/** Relative Markdown links, and paths into the docs folder in any file, that lead to no file or heading. */
export function findBrokenLinks(files: Files): readonly string[] {
  const paths = [...files.keys()];
  const anchors = new Map(paths.filter(isMarkdown).map((file) => [file, anchorsOf(files.get(file) ?? '')]));
  const resolves = (file: string, fragment: string | undefined): boolean =>
    fragment === undefined
      ? files.has(file) || paths.some((other) => other.startsWith(`${file.replace(/\/$/, '')}/`))
      : anchors.get(file)?.has(fragment) === true;
  return [...files].flatMap(([file, text]) => {
    const links = (isMarkdown(file) ? linksOf(text) : []).filter((link) => {
      const [target = '', fragment] = link.split('#');
      return !resolves(target === '' ? file : path.posix.join(path.posix.dirname(file), target), fragment);
    });
    const mentions = (text.match(/(?<![\w./-])docs\/[\w./-]*\w(?:#[\w-]+)?/g) ?? []).filter((mention) => {
      const [target = '', fragment] = mention.split('#');
      return !resolves(target, fragment);
    });
    return [...new Set([...links, ...mentions])].map((link) => `${file}: ${link}`);
  });
}

function isMarkdown(file: string): boolean {
  return file.endsWith('.md');
}

function linksOf(text: string): readonly string[] {
  const links = withoutFencedCode(text)
    .replace(/`[^`\n]*`/g, '')
    .matchAll(/\]\(([^)\s]+)\)/g);
  return [...links].map(([, link = '']) => link).filter((link) => !/^[a-z]+:/.test(link));
}

function anchorsOf(text: string): ReadonlySet<string> {
  return new Set([...withoutFencedCode(text).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => anchor(heading)));
}

function withoutFencedCode(text: string): string {
  return text.replace(/^```.*?^```$/gms, '');
}
