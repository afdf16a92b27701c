import { assert } from '../../base/index.ts'
import { ClientError, compare, fromKey, op, type Client, type Op } from '../index.ts'
import { batchesOf, type Change } from './batches.ts'
import { OPS_PER_WRITE } from './limits.ts'
import { MigrateError } from './migrate-error.ts'
import { POSITION_KEY, type Position } from './position.ts'

/**
 * The cluster that is being filled. Each write holds the position that it leads to, and counts only
 * if the last one does: so one whose answer was lost can be found out about, and none that comes
 * late, by way of a member that was cut off, undoes a newer one.
 */
export class Target {
  readonly client: Client
  /** Undefined before the first write ever. */
  position: Position | undefined
  #revision: number

  private constructor(client: Client, position: Position | undefined, revision: number) {
    this.client = client
    this.position = position
    this.#revision = revision
  }

  /** Throws MigrateError for a target that is not to be filled from `source`. */
  static async open(client: Client, source: string): Promise<Target> {
    const known = await client.get(POSITION_KEY)
    if (known !== undefined) {
      const position = JSON.parse(known.valueText) as Position
      if (position.source === source) return new Target(client, position, known.modRevision)
      const text = `the target is being filled from another cluster (${position.source})`
      throw new MigrateError('otherSource', `${text}: finish that, or empty the target`)
    }
    const { count } = await client.range(fromKey(''), { countOnly: true })
    if (count === 0) return new Target(client, undefined, 0)
    throw new MigrateError('notEmpty', `the target holds ${count} keys: give one that is empty`)
  }

  /** Writes changes in as few transactions as members take; the last one moves the position. */
  async write(changes: readonly Change[], position: Position): Promise<void> {
    const before = this.position ?? position
    assert(before === this.position || changes.length === 0, 'a migration begins with its position')
    const batches = [...batchesOf(changes, OPS_PER_WRITE)]
    const last = batches.pop() ?? []
    // What is half done is done again from the old position, to the same end.
    for (const ops of batches) await this.#commit(ops, before)
    await this.#commit(last, position)
    this.position = position
  }

  /** Forgets the migration: the target is nobody's but its users'. */
  async finish(): Promise<void> {
    await this.client.delete(POSITION_KEY)
  }

  async #commit(ops: readonly Op[], position: Position): Promise<void> {
    const text = JSON.stringify({ ...position, after: this.#revision })
    const isNext = compare.modRevision(POSITION_KEY).equals(this.#revision)
    const txn = this.client
      .txn()
      .if(isNext)
      .then(...ops, op.put(POSITION_KEY, text))
    try {
      const { succeeded, revision } = await txn.commit()
      if (succeeded) this.#revision = revision
      else throw twice()
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'unknownOutcome') throw error
      const now = await this.client.get(POSITION_KEY)
      if (now?.valueText === text) this.#revision = now.modRevision
      else if ((now?.modRevision ?? 0) !== this.#revision) throw twice()
      else throw new ClientError('unavailable', error.message, { cause: error })
    }
  }
}

function twice(): MigrateError {
  return new MigrateError('twice', 'another migration fills the target: stop one of the two')
}
