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

/** Default TTL of a lock, a leadership or a registration, in seconds. etcdctl's lock has it too. */
export const RECIPE_TTL = 10

/** Pauses of a recipe that starts again after a fault. */
export const RECIPE_BACKOFF = { firstMs: 50, maxMs: 1000 }

/**
 * The part of its TTL for which a lock's holder trusts a renewal. The rest is the callback's time
 * to stop, and covers a leader whose clock runs up to half as fast again. Kubernetes' leader
 * election has the same ratio.
 */
export const LOCK_TRUSTED_SHARE: number = 2 / 3

/** A lock is renewed more often than other leases, so that the trusted time outlasts a failover. */
export const LOCK_RENEWALS_PER_TTL = 5

/** A holder watches its own key only after this long, so that a short callback costs no watch. */
export const LOCK_WATCH_DELAY_MS = 100

/** The longest pauses of a transaction after a conflict. */
export const CONFLICT_BACKOFF = { firstMs: 4, maxMs: 250 }

/** Default time after which a live copy without a confirmation is stale. */
export const STALE_AFTER_MS = 10_000

/** A shorter time would have a live copy ask the quorum almost without a pause. */
export const STALE_AFTER_MS_MIN = 100

/** Confirmations of a live copy within that time. One may be lost to a member that hangs. */
export const CONFIRMATIONS_PER_STALE_TIME = 4

/** Pauses between the requests for progress of a watch that has not caught up. */
export const PROGRESS_BACKOFF = { firstMs: 10, maxMs: 500 }
