/**
 * Node.js program: fetches a page from each of a list of its own ports, one after the other, and lets the server close
 * first. Prints, as a JSON list, how often the kernel had to repeat the first packet of each.
 */
export const CALL_FROM_PORTS = `
  const [host, port, ...localPorts] = process.argv.slice(1);
  const repeated = () => {
    const [names, counts] = require('fs').readFileSync('/proc/net/netstat', 'utf8').split('\\n');
    return Number(counts.split(' ')[names.split(' ').indexOf('TCPSynRetrans')]);
  };
  (async () => {
    const repeats = [];
    for (const localPort of localPorts.map(Number)) {
      const before = repeated();
      const s = require('net').connect({ host, port, localPort }).resume();
      s.write('GET / HTTP/1.0\\r\\n\\r\\n');
      await require('events').once(s, 'close');
      repeats.push(repeated() - before);
    }
    console.log(JSON.stringify(repeats));
  })();
`;
