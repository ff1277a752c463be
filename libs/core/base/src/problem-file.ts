/** The file in which a process says why it does not serve on this socket. */
export function problemFileBeside(socketPath: string): string {
  return `${socketPath.replace(/\.sock$/, '')}.problem`;
}
