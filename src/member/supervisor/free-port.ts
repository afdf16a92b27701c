import { createServer } from 'node:net'

// Not among those that systems give to outgoing connections (from 32768 on, or higher): one of
// these might have the port before the server does that it was found for.
const FIRST = 20_000
const COUNT = 7_000

/** Each process goes on from another place, so that two seldom find the same. */
let next = (process.pid * 101) % COUNT

/** A TCP port of loopback that was free a moment ago; `preferred` if that one is. */
export async function freePort(preferred = 0): Promise<number> {
  if (preferred !== 0 && (await isFree(preferred))) return preferred
  for (let tried = 0; tried < COUNT; tried++) {
    const port = FIRST + next
    next = (next + 1) % COUNT
    if (await isFree(port)) return port
  }
  throw new Error(`no port between ${FIRST} and ${FIRST + COUNT} is free`)
}

/** Several different ones. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>()
  while (ports.size < count) ports.add(await freePort())
  return [...ports]
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
