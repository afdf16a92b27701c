import { createInterface } from 'node:readline'
import type { Io } from './io.ts'

/** A line reader. `next` resolves with undefined at the end of input. */
export interface Lines {
  next(): Promise<string | undefined>
  close(): void
}

/** Reads stdin line by line. */
export function openLines({ stdin }: Io): Lines {
  const reader = createInterface({ input: stdin, terminal: false, crlfDelay: Infinity })
  const lines = reader[Symbol.asyncIterator]()
  return {
    next: async () => {
      const { done, value } = await lines.next()
      return done === true ? undefined : value
    },
    close: () => reader.close(),
  }
}
