import { method, type Init, type TxnRequest } from '../proto/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { wrongType } from './checks.ts'
import type { Condition } from './compare.ts'
import { opResults, type Op, type OpResult } from './op.ts'

const txnMethod = method('etcdserverpb.KV', 'Txn')

/** The result of a transaction. */
export interface TxnResult {
  /** The revision of the transaction's writes, or the store's revision if it wrote nothing. */
  readonly revision: number
  /** True if all conditions held and `then` ran. False if `else` ran. */
  readonly succeeded: boolean
  /** The results of the operations that ran, in order. */
  readonly results: readonly OpResult[]
}

interface TxnClauses {
  readonly conditions: readonly Condition[]
  readonly success: readonly Op[]
  readonly failure: readonly Op[]
}

const NOTHING: TxnClauses = { conditions: [], success: [], failure: [] }

/**
 * Builds a transaction, which is applied atomically at one revision. Each method returns a new
 * builder, and `commit` sends it.
 */
export class Txn {
  readonly #caller: RetryingCaller
  readonly #parts: TxnClauses

  constructor(caller: RetryingCaller, parts: TxnClauses = NOTHING) {
    this.#caller = caller
    this.#parts = parts
  }

  /** Adds conditions; all must hold. */
  if(...conditions: readonly Condition[]): Txn {
    checkMadeBy('compare', conditions)
    return this.#with({ conditions: [...this.#parts.conditions, ...conditions] })
  }

  /** Adds operations to run when the conditions hold. */
  // oxlint-disable-next-line unicorn/no-thenable -- the word of etcd's own clients; guarded below
  then(...ops: readonly Op[]): Txn {
    // Awaiting the builder itself calls this method with two functions.
    if (typeof ops[0] === 'function') throw new TypeError('a transaction is sent by commit()')
    checkMadeBy('op', ops)
    return this.#with({ success: [...this.#parts.success, ...ops] })
  }

  /** Adds operations to run when a condition fails. */
  else(...ops: readonly Op[]): Txn {
    checkMadeBy('op', ops)
    return this.#with({ failure: [...this.#parts.failure, ...ops] })
  }

  /** Whether both branches are read-only. */
  get reads(): boolean {
    return [...this.#parts.success, ...this.#parts.failure].every(({ reads }) => reads)
  }

  get request(): Init<TxnRequest> {
    const { conditions, success, failure } = this.#parts
    return {
      compare: conditions.map(({ wire }) => wire),
      success: success.map(({ wire }) => wire),
      failure: failure.map(({ wire }) => wire),
    }
  }

  /** Sends the transaction. It is retried only if it is read-only or was never sent. */
  commit({ signal, timeoutMs }: RequestOptions = {}): Promise<TxnResult> {
    const { request } = this
    const kind = this.reads ? 'read' : 'write'
    return this.#caller.run(
      { name: 'the transaction', kind, signal, timeoutMs },
      async (channel, call) => {
        const { header, succeeded, responses } = await channel.unary(txnMethod, request, call)
        const revision = header?.revision ?? 0
        return { revision, succeeded, results: opResults(responses, revision) }
      },
    )
  }

  #with(parts: Partial<TxnClauses>): Txn {
    return new Txn(this.#caller, { ...this.#parts, ...parts })
  }
}

function checkMadeBy(maker: 'compare' | 'op', parts: readonly (Condition | Op)[]): void {
  for (const part of parts) {
    if (part?.wire === undefined) throw wrongType('each argument', `made by ${maker}`, part)
  }
}
