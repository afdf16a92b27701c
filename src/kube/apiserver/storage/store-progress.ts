import type { Client, Watch } from '../../../client/index.ts'

/** Begins with no resource's name, so that it is no object. */
export const MARK = '.keelson-progress'

/** From these releases on etcd does not answer before the events that it is asked about. */
const SOUND = new Map([
  ['3.4', 31],
  ['3.5', 13],
])

/**
 * How the watch of all objects is made to say how far it has come. Older releases of etcd may tell
 * of a revision before its events, which would then be lost (etcd's issue 15220); there a key is
 * written, whose event comes in its turn.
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

/** One that does not answer is taken to be as the others. */
function isSound(version: string): boolean {
  const [major = '', minor = '', patch = ''] = version.split('.')
  const first = SOUND.get(`${major}.${minor}`)
  return first === undefined || Number.parseInt(patch) >= first
}
