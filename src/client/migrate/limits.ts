/** Operations of one write to the target, one below what members take unless told. */
export const OPS_PER_WRITE = 127

/** Bytes of one write, but for a single value that is larger: members take half as much again. */
export const BYTES_PER_WRITE = 1024 * 1024
