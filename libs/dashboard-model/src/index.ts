export { ClusterPicture } from './cluster-picture.ts';
export { toEditableFile } from './editable-file.ts';
export { EventSummaries } from './events.ts';
export { type LineNote, lineNotesOf } from './line-notes.ts';
export { readLatestOperations } from './operations.ts';
export { linkOfRoute, troubleOfRoute } from './routes.ts';
export {
  extendSeries,
  presentPoint,
  settledAtMs,
  spanFor,
  splitAtGaps,
  totalsSince,
  type TrafficTotals,
} from './series.ts';
export {
  BASE_PATH,
  type Calls,
  type ClientFrame,
  EVENTS_MAX,
  type EventSummary,
  FORWARDED_METHODS,
  HEARTBEAT_PERIOD_MS,
  type LiveFrame,
  type LiveState,
  LOGGED_OUT,
  LOGIN_PATH,
  type OwnCalls,
  type ServerFrame,
  SOCKET_PATH,
  type StackFileRequest,
  type StackOutcome,
  SUBPROTOCOL,
  type TerminalInput,
  type TextLine,
} from './protocol.ts';
export {
  type NodeSummary,
  type ServiceSummary,
  type TaskSummary,
  toNodeSummary,
  toServiceSummary,
  toTaskRow,
} from './summaries.ts';
export { changeVariables, maskField, maskVariable, nameOfVariable } from './variables.ts';
export { linkRemedies } from './remedies.ts';
