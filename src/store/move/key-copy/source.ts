import { between, type Client } from '../../../client/index.ts'
import { lookAt } from './inspect.ts'
import { MigrateError } from './migrate-error.ts'

/** The cluster that is copied, and which of its keys. */
export interface MigrationSource {
  readonly client: Client
  /** The cluster id in hexadecimal, and the prefix if there is one. */
  readonly name: string
  /** Empty for all keys. */
  readonly prefix: string
  /** kine has no users, and its leases are only numbers of seconds that keys carry. */
  readonly isKine: boolean
}

/**
 * kine answers a range over all keys with none, or with an error. All releases list this prefix.
 */
const KINE_PREFIX = '/'
const BESIDE_KINE_PREFIX = [between('\u0001', '/'), between('0', '\u{10ffff}')]
/** It holds a revision of kine's, which means nothing on the target. kine may list it twice. */
const KINE_COMPACTION_KEY = 'compact_rev_key'

/** Throws MigrateError if the source cannot list all keys that begin with `asked`. */
export async function openSource(client: Client, asked = ''): Promise<MigrationSource> {
  const { source: id } = await lookAt(client)
  // Only kine sends no cluster id.
  const isKine = id === '0'
  const prefix = isKine ? await kinePrefix(client, asked) : asked
  return { client, name: prefix === '' ? id : `${id}, prefix ${prefix}`, prefix, isKine }
}

async function kinePrefix(kine: Client, asked: string): Promise<string> {
  if (asked.endsWith('/')) return asked
  if (asked !== '') {
    throw new MigrateError('incomplete', 'the source is kine, so --prefix must end with "/"')
  }
  await refuseOtherKeys(kine)
  return KINE_PREFIX
}

async function refuseOtherKeys(kine: Client): Promise<void> {
  for (const span of BESIDE_KINE_PREFIX) {
    const { kvs } = await kine.range(span, { limit: 3 })
    const other = kvs.find(({ keyText }) => keyText !== KINE_COMPACTION_KEY)
    if (other === undefined) continue
    const text = `the source is kine, and its key ${JSON.stringify(other.keyText)} is not under "/"`
    throw new MigrateError('incomplete', `${text}: copy one prefix at a time, with --prefix`)
  }
}
