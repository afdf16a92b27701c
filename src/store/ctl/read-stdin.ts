import type { CtlIo } from './io.ts'

/** Reads stdin to its end. */
export async function readStdin({ stdin }: CtlIo): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  for await (const chunk of stdin) chunks.push(Buffer.from(chunk as Uint8Array | string))
  return Buffer.concat(chunks)
}
