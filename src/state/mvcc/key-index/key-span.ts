/** A set of keys: from `from` up to `to`, not included; to the last key where `to` is undefined. */
export interface KeySpan {
  readonly from: string
  readonly to: string | undefined
}
