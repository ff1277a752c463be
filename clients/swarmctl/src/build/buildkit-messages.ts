import protobuf from 'protobufjs';

/** The fields of BuildKit's messages that a stack build uses. */
const MESSAGES = protobuf.parse(`
  syntax = "proto3";
  message Health { uint32 status = 1; }
  message CredentialsRequest { string host = 1; }
  message Credentials { string username = 1; string secret = 2; }
  message Stat { string path = 1; uint32 mode = 2; int64 size = 5; int64 modifiedNs = 6; string linkTarget = 7; }
  message Packet { uint32 type = 1; Stat stat = 2; uint32 id = 3; bytes data = 4; }
  message Time {}
  message Step { string digest = 1; string name = 3; bool cached = 4; Time started = 5; Time completed = 6; }
  message Output { string step = 1; uint32 stream = 3; bytes data = 4; }
  message Trace { repeated Step steps = 1; repeated Output outputs = 3; }
  message Named { string id = 1; }
  message Bytes { bytes data = 1; }
  message Empty {}
  message ListWorkers {}
  message Worker { map<string, string> labels = 2; }
  message Workers { repeated Worker workers = 1; }
  message Exporter { string type = 1; map<string, string> attrs = 2; }
  message Solve {
    string ref = 1; string type = 3; map<string, string> attrs = 4; string session = 5; string frontend = 6;
    map<string, string> options = 7; Empty cache = 8; repeated string entitlements = 9;
    repeated Exporter exporters = 13;
  }
  message Solved { map<string, string> result = 1; }
  message Status { string ref = 1; }
`).root;

export function encodeMessage(type: string, fields: object): Uint8Array {
  return MESSAGES.lookupType(type).encode(fields).finish();
}

export function decodeMessage<T>(type: string, bytes: Uint8Array): T {
  return MESSAGES.lookupType(type).decode(bytes) as T;
}
