import type { Client, Watch } from '../../../client/index.ts'

/** The key that is written to force progress. No resource path starts like it. */
export const MARK = '.keelson-progress'

/** The first etcd patch releases whose progress notifications never overtake events. */
const SOUND = new Map([
  ['3.4', 31],
  ['3.5', 13],
])

/**
 * Returns a function that makes the cache's watch report its progress. Older etcd releases may
 * report a revision before its events, which would then be lost (etcd's issue 15220). For those it
 * writes a key instead, whose event arrives in order.
 */
export async function progressOf(client: Client, root: string): Promise<(watch: Watch) => void> {
  const versions = await Promise.all(
    client.endpoints.map((url) =>
      client.status(url).then(
        ({ version }) => version,
        () => '',
      ),
    ),
  )
  if (versions.every(isSound)) return (watch) => watch.requestProgress()
  return () => void client.put(root + MARK, '').catch(() => undefined)
}

/** An unreachable endpoint (empty version) counts as sound, so the others decide. */
function isSound(version: string): boolean {
  const [major = '', minor = '', patch = ''] = version.split('.')
  const first = SOUND.get(`${major}.${minor}`)
  return first === undefined || Number.parseInt(patch) >= first
}
