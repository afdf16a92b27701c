import type { Test } from 'tap'
import { connect, type Client, type ClientOptions } from '../../../src/client/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { etcd } from '../../harness/store/contender.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'

/** A client that is closed with the test. */
export function clientOf(t: Test, options: ClientOptions): Client {
  const client = connect(options)
  t.teardown(() => client.close())
  return client
}

/** The callback of a lock that must not be won. */
export function neverRuns(): never {
  throw new Error('the callback has run')
}

/** Starts a lone member of Keelson or of an etcd, and resolves with its URL. */
export async function startMember(t: Test, kind = 'keelson', ...flags: string[]): Promise<string> {
  return (await startLoneMember(t, kind, temporaryDir(t), await freeAddress(), flags)).url
}

/** Runs a test against a member of Keelson and one of etcd, since the client serves both. */
export async function onEachStore(
  t: Test,
  flags: readonly string[],
  run: (t: Test, url: string) => Promise<void>,
): Promise<void> {
  for (const kind of ['keelson', 'etcd-3.7']) {
    const isMissing = kind !== 'keelson' && etcd(kind) === undefined
    await t.test(kind, { skip: isMissing && 'etcd-3.7 is not on PATH' }, async (t) => {
      await run(t, await startMember(t, kind, ...flags))
    })
  }
}

/** Runs these subtests on each store, each with a client of its own. */
export function onBothStores(
  t: Test,
  tests: Readonly<Record<string, (t: Test, client: Client, url: string) => Promise<void>>>,
): Promise<void> {
  return onEachStore(t, [], async (t, url) => {
    for (const [name, run] of Object.entries(tests)) {
      await t.test(name, (t) => run(t, clientOf(t, { endpoints: [url] }), url))
    }
  })
}
