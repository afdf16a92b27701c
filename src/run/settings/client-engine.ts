import type { RpcEngine, RpcError } from '../../rpc/index.ts'
import type { ServerSettings } from './server.ts'

/** More threads would only wait for the member's main thread. */
const THREADS_MAX = 64

/** The first error in `--rpc-engine` and `--rpc-threads`, or undefined if there is none. */
export function refuseEngine(flags: ServerSettings): string | undefined {
  const threads = flags.rpcThreads
  if (threads > 0 && flags.rpcEngine === 'grpc-js' && 'rpc-threads' in flags.given) {
    return '--rpc-threads requires --rpc-engine http2: remove one of the two flags'
  }
  if (threads > THREADS_MAX) return `--rpc-threads must be at most ${THREADS_MAX}`
  if (threads > 1 && !portsCanBeShared(process.versions.node)) {
    return (
      '--rpc-threads above 1 needs Node.js 22.12 or newer, where threads can share a port: ' +
      'upgrade Node.js, or use 1'
    )
  }
  return undefined
}

/** Whether this Node.js version supports `reusePort`, which 22.12 and 23.1 added. */
export function portsCanBeShared(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major > 23 || (major === 23 && minor >= 1) || (major === 22 && minor >= 12)
}

/** Imports only the selected engine: loading both adds 0.2 s to the start. */
export async function loadEngine(flags: ServerSettings): Promise<RpcEngine> {
  if (flags.rpcEngine === 'grpc-js') {
    return (await import('../../rpc/grpc-js/index.ts')).grpcJsEngine
  }
  return (await import('../../rpc/http2/index.ts')).http2Engine
}

/**
 * The engine for client connections: `engine` itself, or one that runs them in worker threads.
 * `onDeath` is called if a worker exits unexpectedly.
 */
export async function clientEngine(
  flags: ServerSettings,
  engine: RpcEngine,
  onDeath: (error: RpcError) => void,
): Promise<RpcEngine> {
  const threads = flags.rpcThreads
  if (threads === 0 || flags.rpcEngine === 'grpc-js') return engine
  return (await import('../../rpc/threads/index.ts')).threadedEngine(threads, onDeath)
}
