/**
 * A restore raises the store's revision by this much, to pass all that were given out after the
 * backup. This jump also reveals a restore that has left no record: that of an older release.
 */
export const RESTORE_BUMP = 1_000_000_000
