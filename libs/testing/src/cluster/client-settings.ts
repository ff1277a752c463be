/** Removes the variables that would lead the swarmctl and docker of a test or the demo to the user's own cluster. */
export function forgetClientSettings(): void {
  for (const name of Object.keys(process.env)) {
    if (/^(DOCKER_.*|SKEP_(HOST|CONTEXT|CONFIG|STATE_DIR))$/.test(name)) delete process.env[name];
  }
}
