import { on } from 'node:events'
import { splitLines } from '../../base/index.ts'
import type { CtlIo } from './io.ts'

/** The lines of stdin, read on demand. `next` resolves with undefined at the end. */
export interface StdinLineReader {
  next(): Promise<string | undefined>
  close(): void
}

/** Chunks that are read ahead before stdin is paused. */
const CHUNKS_AHEAD = 16

/** Reads stdin by lines. `close` leaves stdin open but paused, so that the process can exit. */
export function openLines({ stdin }: CtlIo): StdinLineReader {
  const events = on(stdin, 'data', { close: ['end'], highWaterMark: CHUNKS_AHEAD })
  async function* chunks(): AsyncGenerator<Uint8Array | string, void, void> {
    for await (const [chunk] of events) yield chunk as Uint8Array | string
  }
  const lines = splitLines(chunks())
  stdin.resume()
  return {
    next: async () => (await lines.next()).value ?? undefined,
    close: () => {
      void events.return?.()
      stdin.pause()
    },
  }
}
