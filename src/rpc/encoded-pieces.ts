/**
 * An encoded reply that is too large to build or copy at once. The concatenated pieces are its wire
 * form. They are iterated once and may be produced lazily. A consumer that stops early has aborted
 * the call.
 */
export class EncodedPieces<Res> {
  /** A phantom field that keeps the pieces of different message types apart. */
  declare readonly type?: Res
  /** Total bytes of all pieces. */
  readonly length: number
  readonly pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>

  constructor(length: number, pieces: EncodedPieces<Res>['pieces']) {
    this.length = length
    this.pieces = pieces
  }

  /** Wraps pieces that are already in memory. */
  static of<Res>(pieces: readonly Uint8Array[]): EncodedPieces<Res> {
    return new EncodedPieces(
      pieces.reduce((sum, piece) => sum + piece.length, 0),
      pieces,
    )
  }

  /** The same pieces, with errors from producing them mapped through `refuse`. */
  refusedBy(refuse: (error: unknown) => unknown): EncodedPieces<Res> {
    return new EncodedPieces(this.length, refusing(this.pieces, refuse))
  }

  /** Concatenates the pieces. */
  async whole(): Promise<Uint8Array> {
    const whole = new Uint8Array(this.length)
    let at = 0
    for await (const piece of this.pieces) {
      whole.set(piece, at)
      at += piece.length
    }
    return whole
  }
}

async function* refusing(
  pieces: EncodedPieces<unknown>['pieces'],
  refuse: (error: unknown) => unknown,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* pieces
  } catch (error) {
    throw refuse(error)
  }
}
