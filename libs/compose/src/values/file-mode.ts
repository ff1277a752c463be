/** The permission bits that a YAML scalar stands for. */
export interface FileMode {
  readonly bits: number;
  /** The digits were read in the other base, because only that gives usable permissions. */
  readonly isOtherBase: boolean;
}

/**
 * Reads permission bits. `0440` and `0o440` are octal. Other digits are read in the given base, unless only the other
 * base gives usable permissions: people write `440` for 0440, and Docker prints 0400 as `256`.
 */
export function readFileMode(text: string, base: 8 | 10): FileMode | undefined {
  const prefixed = /^0o?([0-7]{0,5})$/.exec(text)?.[1];
  if (prefixed !== undefined) return { bits: Number.parseInt(`0${prefixed}`, 8), isOtherBase: false };
  if (!/^[1-9]\d{0,4}$/.test(text)) return undefined;
  const octal = /[89]/.test(text) ? undefined : Number.parseInt(text, 8);
  const [preferred, other] = base === 8 ? [octal, Number(text)] : [Number(text), octal];
  if (other !== undefined && isUsable(other) && (preferred === undefined || !isUsable(preferred))) {
    return { bits: other, isOtherBase: true };
  }
  return preferred === undefined ? undefined : { bits: preferred, isOtherBase: false };
}

/** The owner can read, nobody can write without reading, and rights only shrink from owner to group to others. */
function isUsable(bits: number): boolean {
  const [owner, group, others] = [(bits >> 6) & 7, (bits >> 3) & 7, bits & 7];
  const isWriteOnly = [group, others].some((rights) => (rights & 6) === 2);
  return bits <= 0o7777 && owner >= 4 && !isWriteOnly && (group & ~owner) === 0 && (others & ~group) === 0;
}

/** 288 is "0440". */
export function formatFileMode(bits: number): string {
  return `0${bits.toString(8).padStart(3, '0')}`;
}
