/** Changes per transaction. With the position's put, that is the default of `--max-txn-ops`. */
export const OPS_PER_WRITE = 127

/** Bytes per transaction, unless one change is larger. The default request limit is 1.5 MiB. */
export const BYTES_PER_WRITE = 1024 * 1024
