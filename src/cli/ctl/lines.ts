import { createInterface } from 'node:readline'
import type { Io } from './io.ts'

/** The lines of stdin, one when it is asked for; undefined at the end. */
export interface Lines {
  next(): Promise<string | undefined>
  close(): void
}

/** Reads stdin by lines. What ends without a line's end is no line (etcdctl). */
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
