/** Where the target remembers how far it has come. No key of a user begins so. */
export const POSITION_KEY = '\u0000keelson/migration'

/** How far a migration has come. */
export interface Position {
  /** The source's cluster. */
  readonly source: string
  /** The target stands as the source did then, or is being brought there. */
  readonly revision: number
  /** While keys are copied: the last that was, in hexadecimal; empty before the first. */
  readonly copied?: string
  /** While keys are copied: the target may hold some that the source no longer has. */
  readonly stale?: boolean
}
