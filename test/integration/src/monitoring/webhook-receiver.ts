// A program that prints the body of every POST request on a line. Arguments: address and port.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [address, port] = process.argv.slice(2);

createServer((request, response) => {
  void text(request).then((body) => {
    if (request.method === 'POST') process.stdout.write(`${body}\n`);
    response.end();
  });
}).listen(Number(port), address);
