import type { Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { getHeapSnapshot } from 'node:v8'
import { errorText, NetworkError, parseRecord, type Log } from '../../../base/index.ts'
import type { RaftLogReader } from '../../raft/core/index.ts'
import { serveLines } from '../../../rpc/index.ts'
import { logLine } from './log-lines.ts'
import type { SwitchableNetwork } from './switchable-network.ts'

/** The socket's name in the member's directory. */
export const DEBUG_SOCKET = 'debug.sock'
const ENTRIES_BYTES = 1024 * 1024

/** What the socket exposes and controls. */
export interface DebugTarget {
  readonly raftLog: RaftLogReader
  commit(): number
  readonly network: SwitchableNetwork
}

/**
 * Serves a Unix socket for the owner of the data directory. It reads one JSON line, such as
 * `{"command":"log"}`, and answers with JSON lines. The commands:
 * - `log` prints every committed entry that the log still holds.
 * - `heap` writes a V8 heap snapshot, which contains keys, tokens and private keys.
 * - `isolate` and `heal` disconnect this member from its peers and reconnect it.
 * - `isolated` tells whether it is disconnected.
 */
export async function serveDebugSocket(
  path: string,
  target: DebugTarget,
  log: Log,
): Promise<{ close(): Promise<void> }> {
  try {
    return await serveLines(
      path,
      (line, socket) => answer(line, socket, target),
      (error, socket) => {
        log.debug('debug socket failed', { error: errorText(error) })
        socket.destroy()
      },
    )
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    // The path may be too long for a Unix socket. The member can run without one.
    log.warn('cannot open the debug socket', { error: errorText(error) })
    return { close: async () => {} }
  }
}

async function answer(line: string, socket: Socket, target: DebugTarget): Promise<void> {
  const reply = (outcome: object): void => {
    socket.end(`${JSON.stringify(outcome)}\n`)
  }
  switch (parseRecord(line)?.['command']) {
    case 'log':
      return pipeline(logLines(target), socket)
    case 'heap':
      return pipeline(getHeapSnapshot(), socket)
    case 'isolate':
      target.network.cut(true)
      return reply({ ok: true })
    case 'heal':
      target.network.cut(false)
      return reply({ ok: true })
    case 'isolated':
      return reply({ ok: true, result: target.network.isCut() })
    default:
      return reply({ ok: false, error: 'commands are log, heap, isolate, heal and isolated' })
  }
}

/** Yields the entries in chunks, at the reader's pace. */
async function* logLines(target: DebugTarget): AsyncGenerator<string, void, void> {
  const { raftLog } = target
  const last = Math.min(target.commit(), raftLog.lastIndex())
  let index = raftLog.firstIndex()
  while (index <= last) {
    if (index < raftLog.firstIndex()) throw new Error('the log was truncated while it was read')
    const entries = raftLog.entries(index, last + 1, ENTRIES_BYTES)
    yield entries.map((entry) => `${logLine(entry)}\n`).join('')
    index += entries.length
  }
}
