/** The key in the target that holds the position. The zero byte keeps it apart from user keys. */
export const POSITION_KEY = '\u0000keelson/migration'

/** The progress of a migration. */
export interface MigrationPosition {
  /** The `name` of the source. */
  readonly source: string
  /** The source revision that the target equals, or is being copied from. */
  readonly revision: number
  /** During the copy: the last key copied, in hexadecimal. Empty before the first. */
  readonly copied?: string
  /** During the copy: the target may hold keys that the source has deleted. */
  readonly stale?: boolean
}
