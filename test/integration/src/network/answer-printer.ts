/** Node.js program: a DNS server that knows printer.corp.example and printer.floor2.corp.example, and nothing else. */
export const ANSWER_PRINTER = `
  const s = require('dgram').createSocket('udp4');
  s.on('message', (q, c) => {
    const end = q.indexOf(0, 12) + 5;
    const isKnown = /^\\x07printer(\\x06floor2)?\\x04corp/.test(q.toString('latin1', 12, end));
    const hasAnswer = isKnown && q.readUInt16BE(end - 4) === 1;
    const head = Buffer.from(q.subarray(0, end));
    head.writeUInt16BE(isKnown ? 0x8180 : 0x8183, 2); head.writeUInt16BE(hasAnswer ? 1 : 0, 6);
    head.writeUInt32BE(0, 8);
    const answer = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 80]);
    s.send(hasAnswer ? Buffer.concat([head, answer]) : head, c.port, c.address);
  });
  s.bind(53);
`;

/** One that knows one address for everything. */
export const ANSWER_ANY_NAME = `
  const s = require('dgram').createSocket('udp4');
  s.on('message', (q, c) => {
    const end = q.indexOf(0, 12) + 5;
    const head = Buffer.from(q.subarray(0, end));
    head.writeUInt16BE(0x8180, 2); head.writeUInt16BE(1, 6); head.writeUInt32BE(0, 8);
    const answer = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 80]);
    s.send(Buffer.concat([head, answer]), c.port, c.address);
  });
  s.bind(53);
`;
