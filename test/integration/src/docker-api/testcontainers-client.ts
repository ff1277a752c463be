// A Testcontainers user's test, run as a process in a node's network namespace. Prints what it saw as JSON.
import { GenericContainer, Network, Wait } from 'testcontainers';

const network = await new Network().start();
const start = (node: string, alias: string) =>
  new GenericContainer('skep/web:1')
    .withEnvironment({ 'constraint:node': `=${node}` })
    .withHostname(alias)
    .withNetwork(network)
    .withNetworkAliases(alias)
    .withExposedPorts(80)
    .withCopyContentToContainer([{ content: alias, target: '/www/name' }])
    .withWaitStrategy(Wait.forListeningPorts())
    .start();
const [first, second] = await Promise.all([start('w2', 'first'), start('w3', 'second')]);
const fetched = await Promise.all(
  [first, second].map(async (one) => (await fetch(`http://${one.getHost()}:${one.getMappedPort(80)}/name`)).text()),
);
const { output, exitCode } = await first.exec(['wget', '-qO-', 'second/name']);
const hasNetworkId = first.getNetworkId(network.getName()) === network.getId();
await Promise.all([first.stop(), second.stop()]);
await network.stop();
process.stdout.write(JSON.stringify({ fetched, output, exitCode, hasNetworkId }));
