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
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  let pending = ''
  for await (const chunk of chunks) {
    const text = typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true })
    let start = 0
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', start)) {
      yield withoutCarriageReturn(pending + text.slice(start, end))
      pending = ''
      start = end + 1
    }
    pending += text.slice(start)
  }
  pending += decoder.decode()
  if (pending !== '') yield withoutCarriageReturn(pending)
}

function withoutCarriageReturn(line: string): string {
  return line.endsWith('\r') ? line.slice(0, -1) : line
}
