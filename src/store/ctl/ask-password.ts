import { createInterface } from 'node:readline/promises'
import { Writable, type Readable } from 'node:stream'
import type { CtlIo } from './io.ts'

/** Prompts for a password without echo. If stdin is not a terminal, reads its next line. */
export async function askPassword(io: CtlIo, prompt: string): Promise<string> {
  await io.write(prompt)
  try {
    return await (io.stdin.isTTY === true ? readHidden(io.stdin) : takeLine(io.stdin))
  } finally {
    await io.write('\n')
  }
}

async function readHidden(input: Readable): Promise<string> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() })
  const reader = createInterface({ input, output: nowhere, terminal: true })
  try {
    return await reader.question('')
  } finally {
    reader.close()
  }
}

/** Consumes exactly one line, because another prompt may follow. */
async function takeLine(input: Readable): Promise<string> {
  const taken: Buffer[] = []
  for await (const chunk of input.iterator({ destroyOnReturn: false })) {
    const bytes = Buffer.from(chunk as Uint8Array)
    const end = bytes.indexOf('\n')
    taken.push(end < 0 ? bytes : bytes.subarray(0, end))
    if (end < 0) continue
    input.unshift(bytes.subarray(end + 1))
    break
  }
  return Buffer.concat(taken).toString().trim()
}
