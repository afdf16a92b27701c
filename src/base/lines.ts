/**
 * Splits a stream of UTF-8 into lines as Go's `bufio.ScanLines` does: a line ends at byte 0x0A, a
 * CR before it is dropped, and the last line needs no terminator.
 *
 * Use this for data, not `node:readline`. That also splits at a lone CR and, in newer versions of
 * Node, at U+2028 and U+2029, which JSON strings may contain. It also re-emits the errors of its
 * input where no listener is left, which ends the process.
 */
export async function* splitLines(
  chunks: AsyncIterable<Uint8Array | string>,
): AsyncGenerator<string, void, void> {
  const splitter = new LineSplitter()
  for await (const chunk of chunks) for (const line of splitter.add(chunk)) yield line
  yield* splitter.end()
}

/** {@link splitLines}, for a caller that reads the chunks itself. */
export class LineSplitter {
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  #pending = ''

  /** The lines that this chunk completes. */
  add(chunk: Uint8Array | string): readonly string[] {
    const text = typeof chunk === 'string' ? chunk : this.#decoder.decode(chunk, { stream: true })
    const lines = text.split('\n')
    lines[0] = this.#pending + (lines[0] ?? '')
    this.#pending = lines.pop() ?? ''
    return lines.map(withoutCarriageReturn)
  }

  /** The last line, if it has no terminator. */
  end(): readonly string[] {
    const rest = this.#pending + this.#decoder.decode()
    return rest === '' ? [] : [withoutCarriageReturn(rest)]
  }
}

function withoutCarriageReturn(line: string): string {
  return line.endsWith('\r') ? line.slice(0, -1) : line
}
