import { describe, expect, it } from 'vitest';
import { changeVariables, maskField } from './variables.ts';

describe('variables', () => {
  it('are masked in differences, and nothing else is', () => {
    const fields = [
      { path: 'image', before: 'a', after: 'b' },
      { path: 'environment.KEY', before: 'one=two', after: '' },
    ];
    expect(fields.map(maskField)).toEqual([fields[0], { path: 'environment.KEY', before: '••••••', after: '' }]);
  });

  it('are set in place, added and removed, and the others stay as they are', () => {
    const env = ['A=1', 'PEM=x\ny', 'BARE', 'OLD=1'];
    expect(changeVariables(env, 'NEW=\r\n\n A=b=c', ['OLD'])).toEqual(['A=b=c', 'PEM=x\ny', 'BARE', 'NEW=']);
  });

  it.each([
    ['A=1\nexport B=2', [], 'Line 2 is not a variable'],
    ['A=1\nA=2', [], 'given twice'],
    ['A=1', ['A'], 'both set and removed'],
    [' ', [], 'Nothing would change'],
  ])('are not changed by %j', (text, removed, problem) => {
    expect(() => changeVariables(['A=0'], text, removed)).toThrow(problem);
  });
});
