/** The keys from `from` up to, but excluding, `to`. An undefined `to` means no upper bound. */
export interface MvccKeySpan {
  readonly from: string
  readonly to: string | undefined
}
