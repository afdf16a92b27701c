import { once } from 'node:events'
import { createServer } from 'node:net'
import { hasCode } from './files.ts'

/** Releases a lock. A second call does nothing. */
export type ReleaseLock = () => Promise<void>

/**
 * Takes the lock of this name, or resolves with undefined if it is taken. The lock is a socket
 * without a file, so the kernel releases it when the process ends. Only Linux has such sockets, and
 * each network namespace has its own.
 */
export async function tryNamedLock(name: string): Promise<ReleaseLock | undefined> {
  const lock = createServer((socket) => socket.destroy()).unref()
  try {
    // Without `exclusive`, the workers of `node:cluster` would share the socket.
    await once(lock.listen({ path: `\0${name}`, exclusive: true }), 'listening')
  } catch (error) {
    if (hasCode(error, 'EADDRINUSE')) return undefined
    throw error
  }
  return () => lock[Symbol.asyncDispose]()
}
