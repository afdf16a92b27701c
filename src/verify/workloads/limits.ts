/** The timeout of an operation. A write that exceeds it has an unknown outcome. */
export const OPERATION_TIMEOUT_MS = 2500

/** The interval for requesting watch progress. */
export const PROGRESS_INTERVAL_MS = 400
