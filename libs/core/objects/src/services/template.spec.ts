import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { expandTemplate, findTemplateProblem, type TemplateContext, TemplateError } from './template.ts';

const labels = new Map([
  ['tier', 'front'],
  ['com.example/team', 'a "b"'],
]);
const context: TemplateContext = {
  service: { id: 's1', name: 'web', label: (name) => labels.get(name) },
  node: { id: 'n1', hostname: 'alpha', os: 'linux', architecture: 'amd64' },
  task: { id: 't1', name: 'web.3.t1', slot: '3' },
};

describe('expandTemplate', () => {
  it.each([
    ['{{.Service.Name}}-{{.Task.Slot}}', 'web-3'],
    ['{{ .Node.Hostname }}', 'alpha'],
    ['{{- .Task.Name -}}', 'web.3.t1'],
    ['{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}', 'linux/amd64'],
    ['{{.Service.ID}} {{.Node.ID}} {{.Task.ID}}', 's1 n1 t1'],
    ['{{"{{"}}.Task.Slot{{"}}"}}', '{{.Task.Slot}}'],
    ['no { braces }', 'no { braces }'],
    ['{{index .Service.Labels "com.example/team"}}', 'a "b"'],
    ['<{{index .Service.Labels "none"}}>', '<>'],
    ['{{.Service.Labels.tier}}', 'front'],
    ['{{join "-" .Service.Name .Task.Slot `x`}}', 'web-3-x'],
    ['{{.Task.Slot | join "-" "a" (index .Service.Labels "tier")}}', 'a-front-3'],
    ['{{if eq .Task.Slot "1"}}first{{else if eq .Task.Slot "2" "3"}}other{{else}}more{{end}}.', 'other.'],
    ['{{if and .Task.Slot (not (index .Service.Labels "none"))}}a{{if ne "x" "x"}}b{{end}}c{{end}}', 'ac'],
    ['{{or (index .Service.Labels "none") "by default"}}', 'by default'],
    ['a  {{- .Task.Slot -}}  b', 'a3b'],
    ['{{"a\\tb"}}', 'a\tb'],
  ])('turns %s into %s', (text, want) => {
    expect(findTemplateProblem(text)).toBeUndefined();
    expect(expandTemplate(text, context)).toBe(want);
  });

  it('refuses a label that must be there and is not', () => {
    const act = () => expandTemplate('{{.Service.Labels.none}}', context);
    expect(act).toThrow(new TemplateError('A template refers to the label "none", which service web does not have.'));
  });

  it('refuses joins that double the text at each level', () => {
    const text = `{{${'join ('.repeat(40)}"x"${') "a" "b" "c"'.repeat(40)}}}`;
    expect(() => expandTemplate(text, context)).toThrow('separator of over 256 characters');
  });

  it('refuses to repeat a large label beyond the limit', () => {
    const large = { ...context, service: { ...context.service, label: () => 'x'.repeat(1024) } };
    expect(expandTemplate('{{.Service.Labels.a}}'.repeat(128), large)).toHaveLength(128 * 1024);
    expect(() => expandTemplate('{{.Service.Labels.a}}'.repeat(129), large)).toThrow('over 131072 characters');
  });

  it('takes a pipeline that would overflow the stack for a problem', () => {
    expect(findTemplateProblem(`{{.Task.ID${' | not'.repeat(50)}}}`)).toBeUndefined();
    expect(findTemplateProblem(`{{.Task.ID${' | not'.repeat(10_000)}}}`)).toBeDefined();
  });

  it('tells secrets and configs of variables and of each other', () => {
    const files = new Map([['password', 'hunter2']]);
    const read = (target: string) => files.get(target);
    const container = { env: (name: string) => (name === 'HOST' ? 'db' : undefined), secret: read, config: read };
    const text = 'psql://{{env "HOST"}}:{{secret "password"}}{{env "NONE"}}';
    expect(findTemplateProblem(text)).toBe('{{env "HOST"}}');
    expect(findTemplateProblem(text, 'file')).toBeUndefined();
    expect(expandTemplate(text, { ...context, container })).toBe('psql://db:hunter2');
    expect(() => expandTemplate('{{config "none"}}', { ...context, container })).toThrow(
      new TemplateError('A template refers to the config "none", which its service does not have.'),
    );
  });

  it('leaves every text without double braces as it is', () => {
    fc.assert(
      fc.property(fc.string(), (text) => {
        fc.pre(!text.includes('{{'));
        expect(findTemplateProblem(text)).toBeUndefined();
        expect(expandTemplate(text, context)).toBe(text);
      }),
    );
  });
});

describe('findTemplateProblem', () => {
  it.each([
    ['{{.Node.Name}}', '{{.Node.Name}}'],
    ['{{env "HOME"}}', '{{env "HOME"}}'],
    ['{{.Task.Slot}} {{.Service.Labels}}', '{{.Service.Labels}}'],
    ['{{join "-" .Service.Labels}}', '{{join "-" .Service.Labels}}'],
    ['{{index .Service.Labels}}', '{{index .Service.Labels}}'],
    ['{{index .Service.Labels "a" "b"}}', '{{index .Service.Labels "a" "b"}}'],
    ['{{eq "a"}}', '{{eq "a"}}'],
    ['{{join (.Task.ID}}', '{{join (.Task.ID}}'],
    ['{{.Task.ID | .Task.ID}}', '{{.Task.ID | .Task.ID}}'],
    ['{{range .Task.ID}}', '{{range .Task.ID}}'],
    ['{{if .Task.ID}}a', '{{if .Task.ID}}'],
    ['{{if .Task.ID}}a{{else}}b{{else}}c{{end}}', '{{else}}'],
    ['a{{end}}', '{{end}}'],
    [`{{${'('.repeat(60)}.Task.ID${')'.repeat(60)}}}`, `{{${'('.repeat(60)}.Task.ID${')'.repeat(60)}}}`],
    ['{{.Task.Slot', '{{'],
    ['{{}}', '{{}}'],
    ['{{toString}}', '{{toString}}'],
  ])('finds what means nothing in %s', (text, want) => {
    expect(findTemplateProblem(text)).toBe(want);
  });
});
