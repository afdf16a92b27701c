import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ask } from '../../rpc/json-socket/index.ts'
import { CHECK_MS, MOVE_SOCKET, MoveError } from '../../store/move/protocol.ts'
import type {
  EtcdMoveMemberReport,
  EtcdMoveStatus,
  EtcdMoveCommandRequest,
} from '../../store/move/protocol.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The pause between two questions while a command waits. */
export const POLL_MS = 20
const ANSWER_MS = 10_000
/** How long a command waits for a member that restarts, or for a new leader. */
const PATIENCE_MS = 30_000

/** The member on this host, through which a command reaches the leader. */
export class EtcdMoveSocketClient {
  readonly #dataDir: string
  #hasAnswered = false

  constructor(dataDir: string) {
    this.#dataDir = dataDir
  }

  /** The member's own view, if no leader answers. */
  status(): Promise<EtcdMoveStatus> {
    return this.#ask({ type: 'status' })
  }

  members(): Promise<readonly EtcdMoveMemberReport[]> {
    return this.#ask({ type: 'members' })
  }

  /** What `move check` warns of, for all members. */
  warnings(): Promise<readonly HealthFinding[]> {
    return this.#ask({ type: 'check' }, CHECK_MS + ANSWER_MS)
  }

  /** Repeats an order until a leader has taken it, or the cluster is open. */
  async order(order: EtcdMoveCommandRequest): Promise<EtcdMoveStatus> {
    const end = performance.now() + PATIENCE_MS
    for (;;) {
      const status = await this.#ask<EtcdMoveStatus>(order)
      if (status.isFromLeader || status.record?.phase === 'open') return status
      if (performance.now() > end) throw lost(status.problems.join('; '))
      await sleep(POLL_MS)
    }
  }

  async #ask<Answer>(request: object, timeoutMs = ANSWER_MS): Promise<Answer> {
    const socket = join(this.#dataDir, 'member', MOVE_SOCKET)
    const end = performance.now() + PATIENCE_MS
    for (;;) {
      const asked = ask(socket, request, AbortSignal.timeout(timeoutMs))
      const reply = await (this.#hasAnswered ? asked.catch(() => undefined) : asked)
      this.#hasAnswered ||= reply !== undefined
      if (reply !== undefined) return reply.result as Answer
      if (!this.#hasAnswered) {
        throw new MoveError(
          'target',
          `no member with --move-from runs on ${this.#dataDir}, or it is still starting`,
        )
      }
      if (performance.now() > end) throw lost(`the member on ${this.#dataDir} no longer answers`)
      await sleep(POLL_MS)
    }
  }
}

function lost(cause: string): MoveError {
  const remedy = 'run this command again, at any member, once Keelson has a quorum'
  return new MoveError('target', `${cause}, and etcd may be fenced: ${remedy}`)
}
