/** The name and its parents, nearest first, without the top-level domain. One of them is the apex of its zone. */
export function enclosingNamesOf(name: string): readonly string[] {
  const labels = name.split('.');
  return labels.slice(0, Math.max(labels.length - 1, 1)).map((_, index) => labels.slice(index).join('.'));
}
