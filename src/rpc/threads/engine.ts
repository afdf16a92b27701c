import type { RpcEngine } from '../engine.ts'
import { http2Engine } from '../http2/index.ts'
import { ReadTurns } from '../listener/read-turns.ts'
import type { RpcError } from '../status.ts'
import { ThreadedServer } from './server.ts'
import { ConnectionThread } from './thread.ts'

/**
 * The HTTP/2 engine with each server's connections in `threads` worker threads. More than one needs
 * Node 22.12 (see `ServerOptions.sharesPorts`). `onDeath` is called if a thread ends unexpectedly,
 * which loses its connections and listeners.
 */
export function threadedEngine(threads: number, onDeath: (error: RpcError) => void): RpcEngine {
  const start = (): ConnectionThread[] => {
    const reads = new ReadTurns<ArrayBuffer>()
    return Array.from({ length: threads }, () => new ConnectionThread(onDeath, reads))
  }
  // The first server's threads start now, in parallel with the rest of startup.
  let started: ConnectionThread[] | undefined = start()
  return {
    ...http2Engine,
    name: 'threads',
    createServer: (services, options) => {
      const own = started ?? start()
      started = undefined
      return new ThreadedServer(own, services, options)
    },
  }
}
