import { prefix, type Client } from '../../../client/index.ts'
import { MigrateError } from './migrate-error.ts'
import { POSITION_KEY } from './position.ts'
import type { MigrationSource } from './source.ts'

/**
 * Has each cluster count its keys, the source at `revision` or else now. The counts do not rest on
 * the lists that were copied, so they reveal a list that was cut short. Throws MigrateError if they
 * differ.
 */
export async function verifyCount(
  source: MigrationSource,
  target: Client,
  revision = 0,
): Promise<void> {
  const wanted = await countKeys(source.client, source.prefix, revision)
  const arrived = await countKeys(target, source.prefix)
  if (arrived === wanted) return
  const counts = `the source has ${wanted} keys, but the target has ${arrived}`
  const causes = 'the source does not list all its keys, or another client writes to the target'
  throw new MigrateError('incomplete', `${counts}: ${causes}`)
}

/** The number of keys that begin with `start`, without a migration's position. */
export async function countKeys(client: Client, start: string, revision = 0): Promise<number> {
  const options = { countOnly: true, revision }
  const { count } = await client.range(prefix(start), options)
  return start === '' ? count - (await client.range(POSITION_KEY, options)).count : count
}
