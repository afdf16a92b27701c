/** What the index keeps of a put, beside the size of its value. */
export interface KeyVersion {
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: bigint
}
