import { assert } from '../../../base/index.ts'
import { ClientError, compare, op, type Client, type Op } from '../../../client/index.ts'
import { batchesOf, type MigrationKeyChange } from './batches.ts'
import { countKeys } from './count-keys.ts'
import { OPS_PER_WRITE } from './limits.ts'
import { MigrateError } from './migrate-error.ts'
import { oversizedPut, putAlone } from './oversized.ts'
import { POSITION_KEY, type MigrationPosition } from './position.ts'
import type { MigrationSource } from './source.ts'

/**
 * The cluster being filled. Each transaction writes the new position and is conditional on the
 * previous one. That reveals whether a write with a lost reply was applied, and keeps a write that
 * a partitioned member delivers late from undoing a newer one.
 */
export class MigrationTarget {
  readonly client: Client
  /** Undefined before the first write. */
  position: MigrationPosition | undefined
  #revision: number

  private constructor(client: Client, position: MigrationPosition | undefined, revision: number) {
    this.client = client
    this.position = position
    this.#revision = revision
  }

  /** Throws MigrateError if the target must not be filled from `source`. */
  static async open(client: Client, { name, prefix }: MigrationSource): Promise<MigrationTarget> {
    const known = await client.get(POSITION_KEY)
    if (known !== undefined) {
      const position = JSON.parse(known.valueText) as MigrationPosition
      if (position.source === name) return new MigrationTarget(client, position, known.modRevision)
      const text = `the target is being filled from another cluster or prefix (${position.source})`
      throw new MigrateError('otherSource', `${text}: finish that copy first, with its own flags`)
    }
    const count = await countKeys(client, prefix)
    if (count === 0) return new MigrationTarget(client, undefined, 0)
    const where = prefix === '' ? '' : ` under ${JSON.stringify(prefix)}`
    const advice = 'it must be empty, or hold no key under the --prefix that you copy'
    throw new MigrateError('notEmpty', `the target holds ${count} keys${where}: ${advice}`)
  }

  /** Writes changes in as few transactions as fit. The last one advances the position. */
  async write(changes: readonly MigrationKeyChange[], position: MigrationPosition): Promise<void> {
    const before = this.position ?? position
    assert(before === this.position || changes.length === 0, 'a migration begins with its position')
    const batches = [...batchesOf(changes, OPS_PER_WRITE)]
    const last = batches.pop() ?? []
    // An interrupted write is repeated from the old position, with the same result.
    for (const ops of batches) await this.#writeBatch(ops, before, before)
    await this.#writeBatch(last, before, position)
    this.position = position
  }

  /** Deletes the position, which ends the migration. */
  async finish(): Promise<void> {
    await this.client.delete(POSITION_KEY)
  }

  async #writeBatch(
    ops: readonly Op[],
    before: MigrationPosition,
    after: MigrationPosition,
  ): Promise<void> {
    try {
      await this.#commit(ops, after)
    } catch (error) {
      const put = oversizedPut(ops, error)
      if (put === undefined) throw error
      // The value leaves no space for the position, so this put has no condition. The first commit
      // detects another migration. If the put arrives late, the cut-over's comparison finds it.
      await this.#commit([], before)
      await putAlone(this.client, put)
      await this.#commit([], after)
    }
  }

  async #commit(ops: readonly Op[], position: MigrationPosition): Promise<void> {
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
  return new MigrateError(
    'twice',
    'another migration is writing to the target: stop one of the two',
  )
}
