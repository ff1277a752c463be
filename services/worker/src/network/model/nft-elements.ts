/** The line with the elements of a set or map; none without any, since nft refuses an empty list. */
export function elements(members: readonly string[]): string[] {
  return members.length === 0 ? [] : [`    elements = { ${members.join(', ')} }`];
}
