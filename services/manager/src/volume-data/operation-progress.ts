/** How far the operations on volumes have come. Only the leader knows, and it is not stored. */
export class OperationProgress {}
