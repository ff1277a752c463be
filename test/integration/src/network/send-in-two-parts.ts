/** Node.js program: says half of a request, waits, says the rest and prints how it ended. */
export const SEND_IN_TWO_PARTS = `
  const [address, port, waitMs] = process.argv.slice(1);
  const s = require('net').connect(Number(port), address, () => s.write('GET / HTTP/1.1\\r\\n'));
  setTimeout(() => s.write('Host: x\\r\\nConnection: close\\r\\n\\r\\n'), Number(waitMs));
  const end = (how) => { console.log(how); process.exit(); };
  s.on('error', (error) => end(error.code));
  s.on('data', () => end('answered'));
  s.on('close', () => end('closed'));
  setTimeout(() => end('hung'), Number(waitMs) + 4000);
`;
