/** Default time limit of a call with its retries. Members answer or fail a write within 7 s. */
export const TIMEOUT_MS = 10_000

/** A retriable call moves to another endpoint after this long without a reply. */
export const ATTEMPT_TIMEOUT_MS = 3000

/** First backoff of a failed endpoint. It doubles with every further failure. */
export const REST_FIRST_MS = 50

/** Longest backoff. */
export const REST_LONGEST_MS = 5000

/** Renewals per TTL, as in etcd's clients. Two in a row may fail. */
export const RENEWALS_PER_TTL = 3

/**
 * Token renewals per call. Concurrent changes of users and roles can outdate a token repeatedly.
 */
export const TOKENS_PER_CALL = 5
