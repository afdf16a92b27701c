import type { Clock } from '../../../base/index.ts'
import { isCompacted, type Client } from '../../../client/index.ts'
import { attachLeases } from './attach-leases.ts'
import { compareKeys, type MigrationVerifyResult } from './compare-keys.ts'
import { copyUsers, type CopiedUsersReport } from './copy-users.ts'
import { verifyCount } from './count-keys.ts'
import { lookAt } from './inspect.ts'
import type { MigrationSource } from './source.ts'
import { TargetLeases } from './target-leases.ts'
import type { MigrationTarget } from './migration-target.ts'

const NO_USERS: CopiedUsersReport = { roles: [], users: [], enabled: false }

/** What a cut-over has copied. If a key `differs`, the migration has not ended. */
export interface MigrationCutOverReport extends MigrationVerifyResult, CopiedUsersReport {
  readonly leases: number
}

/**
 * Ends a migration whose target has caught up. The copy of a prefix leaves the target's users and
 * history alone, because they may be in use.
 */
export async function cutOver(
  source: MigrationSource,
  target: MigrationTarget,
  clock: Clock,
): Promise<MigrationCutOverReport> {
  const isWhole = source.prefix === ''
  const leases = new TargetLeases(target.client, clock)
  const ending = new AbortController()
  const renewing = leases.keepAlive(ending.signal)
  try {
    await attachLeases(source, target, leases)
    const users = isWhole ? await copyUsers(source.client, target.client) : NO_USERS
    const comparison = await compareKeys(source, target.client)
    if (comparison.differs === undefined) {
      if (isWhole) await dropHistory(target.client)
      await leases.renewAll()
      await verifyCount(source, target.client)
      await target.finish()
    }
    return { ...comparison, ...users, leases: leases.size }
  } finally {
    ending.abort()
    await renewing
  }
}

/** A resumed watch would take the copy's writes for events, such as the release of a lock. */
async function dropHistory(target: Client): Promise<void> {
  try {
    await target.compact((await lookAt(target)).revision)
  } catch (error) {
    if (!isCompacted(error)) throw error
  }
}
