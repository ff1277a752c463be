// Usage: slow-link-process.ts PORT TARGET_PORT ROUND_TRIP_MS
import { createSlowLink } from './slow-link.ts';

const [port, targetPort, roundTripMs] = process.argv.slice(2);
createSlowLink(Number(targetPort), Number(roundTripMs)).listen(Number(port));
